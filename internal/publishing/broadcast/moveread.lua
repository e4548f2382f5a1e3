-- Reads a finished broadcast's record, and its next pages of recipients, for a transfer to another Cluster slot
-- (move.go). A page is a sorted-set member that holds one or more user IDs.
--
-- KEYS  1 the record   2 the pages
-- ARGV  1 the first page to read, as a bound for ZRANGE BYLEX
--       2 the size limit for a small broadcast. If the record's count `delivered` is within this limit, the script
--         reads up to ARGV[2] pages at once. For a larger broadcast, it reads one page.
-- Returns 'none' if the record is missing or the broadcast may not move (movable.lua). Otherwise it returns 'found',
-- the record's remaining life in ms, the pages separated by '\v', '1' if more pages follow or else '', and then the
-- record's fields and values.

--#include clock.lua movable.lua

local record, pages, from, few = KEYS[1], KEYS[2], ARGV[1], ARGV[2] + 0

if not movableRevision(record) then
  return reply('none')
end

local most = tonumber(redis.call('HGET', record, 'delivered') or 0) <= few and few or 1
local found = redis.call('ZRANGE', pages, from, '+', 'BYLEX', 'LIMIT', 0, most + 1)
local more = #found > most and '1' or ''
found[most + 1] = nil

return reply('found', digits(redis.call('PTTL', record)), table.concat(found, '\v'), more, unpack(redis.call('HGETALL', record)))
