-- Stores an event about notifications that have expired while they were unread. It removes from
-- the log what is older than the retention, or has an id up to upTo. Imported notifications are not reported.
--
-- expiryEvent is the beginning of the event.
--
-- Returns {'1' if there may be more}, and after it what queueEvent appends.

--#include change.lua tidy.lua event.lua eventthings.lua imported.lua
--#settings GONE EXPIRED LIFETIME
--#fields expiryEvent upTo:number

local MOST = 100 -- notifications of an event
local ids = {}
tidy(box)
local from, upTo = span(EXPIRED, 0)
local members = redis.call('ZRANGEBYSCORE', box.changes, from, upTo, 'LIMIT', 0, MOST)
for i, member in ipairs(members) do
  ids[i] = string.sub(member, 2)
end
local ended = digits(math.max(now - LIFETIME, op.upTo))
local old = #ids < MOST and redis.call('XRANGE', box.log, '-', ended, 'COUNT', MOST - #ids) or {}
for _, entry in ipairs(old) do
  local id = tonumber(string.match(entry[1], '%d+'))
  local mark = markOf(box, id)
  local read, archived = standing(box, id, mark)
  if mark ~= GONE and not read and not archived and not isImported(box, id) then
    ids[#ids + 1] = digits(id)
  end
end
local reply = { #members + #old == MOST and '1' or '0' }
if #ids > 0 then
  queueEvent(reply, op, op.expiryEvent, idsAndThings(box, table.concat(ids, ',')))
end
if #members > 0 then
  redis.call('ZREM', box.changes, unpack(members))
end
if #old > 0 then
  redis.call('XTRIM', box.log, 'MINID', digits(string.match(old[#old][1], '%d+') + 1))
end
return reply
