-- Removes a claimed entry, and adds what follows it. If the entry is gone, another node has taken
-- care of it, and nothing follows.
--
-- KEYS  1 due   2 with a node in ARGV the owner, else the index, which is optional
-- ARGV  1 entry   2 the node, if it stays the owner until the next one is due, or ''
--       3 ms until the next one is due   4 that entry, …
-- Returns 1 if the entry was there, else 0.

--#include index.lua

local index = ARGV[2] == '' and KEYS[2]

local function remove(entry)
  if index then
    redis.call('ZREM', index, indexMember(entry) or '')
  end
  return redis.call('ZREM', KEYS[1], entry)
end

local t = redis.call('TIME')
local now = t[1] * 1000 + math.floor(t[2] / 1000)
if not redis.call('ZSCORE', KEYS[1], ARGV[1]) then
  return 0
end
redis.call('ZREM', KEYS[1], '') -- removes nothing, but a full Redis accepts ZADD only after a deletion
local stays = false
for i = 3, #ARGV, 2 do
  redis.call('ZADD', KEYS[1], string.format('%.0f', now + ARGV[i]), ARGV[i + 1])
  addToIndex(index, ARGV[i + 1])
  stays = stays or ARGV[i + 1] == ARGV[1]
end
if not stays then -- last: while the slot migrates, a key that was emptied cannot be written again
  remove(ARGV[1])
end
if ARGV[2] ~= '' and (redis.call('GET', KEYS[2]) or ARGV[2]) == ARGV[2] then
  redis.call('SET', KEYS[2], ARGV[2], 'PX', ARGV[3])
end
return 1
