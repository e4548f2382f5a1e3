-- Reads a finished broadcast, and some of its pages, for a move.
--
-- KEYS  1 record, 2 pages
-- ARGV  1 the lower bound of the pages
--       2 up to how many copies all pages are read at once; otherwise it is one
-- Returns 'found' with the ms that it has left, the pages with '\v' between them, '1' if more follow, and the record's
-- fields and values; or 'none' if there is no record that may move.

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
