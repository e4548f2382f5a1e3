-- Locks a digest window, so that only one caller retries sending its digest. It takes the lock only if the receivers
-- that still need the digest, such as the user's browsers, are exactly those in `waiting`. settle.lua releases the
-- lock. It works in a full Redis.
--
--   name     "<channel> <window>"
--   waiting  the receivers that the caller expects to be waiting
--   closes   the closing time that the caller expects the window to have, Unix ms
--   holder   identifies the caller. A caller that was interrupted can take its own lock again at once.
--
-- Returns 1 if `holder` now has the lock, and otherwise 0.

--#include inbox/clock.lua inbox/digits.lua
--#keys windows
--#args name waiting closes holder

-- The lock's lifetime in ms. An attempt is expected to take less than this. Once the lock has expired, another caller
-- can take it.
local LOCK_LIFE = 120000

local windows = rowAt(1).windows
local stored = redis.call('HMGET', windows, name .. ' r', name .. ' s', name)
if (stored[1] or '') ~= waiting or stored[3] ~= closes then
  return 0
end

local ends, other = string.match(stored[2] or '', '^(%d+) (.*)')
if ends and other ~= holder and now < ends + 0 then
  return 0
end

-- Delete first, because a full Redis accepts HSET only if the script has already run a write command.
redis.call('HDEL', windows, name .. ' s')
redis.call('HSET', windows, name .. ' s', digits(now + LOCK_LIFE) .. ' ' .. holder)
return 1
