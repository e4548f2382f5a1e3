-- Finds and reads the items of a queue.

--#include score.lua

-- Returns when an item was added, and its bucket if the member has it (itemsKey in store.go).
local function parseMember(member)
  return string.match(member, '^%S+ (%d+)') or '0', string.match(member, '^%S+ %d+ %d+ %d+/(%d+) ')
end

-- Returns the member and the score of the first item in a range, or nothing.
local function firstIn(key, min, max)
  local found = redis.call('ZRANGEBYSCORE', key, min, max, 'WITHSCORES', 'LIMIT', 0, 1)
  return found[1], found[2]
end

-- The same for the last item.
local function lastIn(key, min, max)
  local found = redis.call('ZRANGE', key, max, min, 'BYSCORE', 'REV', 'LIMIT', 0, 1, 'WITHSCORES')
  return found[1], found[2]
end
