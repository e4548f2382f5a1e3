-- Locks a digest window for another attempt to send it, provided that the same receivers are still waiting. settle.lua
-- releases the lock. It works in a full Redis.
--
--   name     "<channel> <window>"
--   waiting  the receivers that the caller expects to be waiting
--   holder   identifies the caller. A caller that was interrupted can take its own lock again at once.
--
-- Returns 1 if `holder` now has the lock, and otherwise 0.

--#include inbox/clock.lua inbox/digits.lua
--#keys windows
--#args name waiting holder

-- The lock's lifetime in ms. An attempt is expected to take less than this. After it, another caller can take the lock.
local LOCK_LIFE = 120000

local windows = rowAt(1).windows
local stored = redis.call('HMGET', windows, name .. ' r', name .. ' s')
if stored[1] ~= waiting then
  return 0
end

local ends, other = string.match(stored[2] or '', '^(%d+) (.*)')
if ends and other ~= holder and now < ends + 0 then
  return 0
end

-- A full Redis accepts HSET only after a deletion.
redis.call('HDEL', windows, name .. ' s')
redis.call('HSET', windows, name .. ' s', digits(now + LOCK_LIFE) .. ' ' .. holder)
return 1
