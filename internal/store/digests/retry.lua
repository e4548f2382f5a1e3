-- Locks a window for another attempt, if it still waits for the same receivers. It works in a full Redis.
--
-- name and waiting are as in settle.lua. Returns 1 if holder has the lock, otherwise 0.

--#include inbox/clock.lua inbox/digits.lua
--#keys windows
--#args name waiting holder

local LOCK_LIFE = 120000 -- ms; longer than an attempt takes, unless it hangs. A holder that was interrupted need not wait for it

local windows = rowAt(1).windows
local stored = redis.call('HMGET', windows, name .. ' r', name .. ' s')
if stored[1] ~= waiting then
  return 0
end

local ends, other = string.match(stored[2] or '', '^(%d+) (.*)')
if ends and other ~= holder and now < ends + 0 then
  return 0
end

redis.call('HDEL', windows, name .. ' s') -- a full Redis accepts HSET only after a deletion
redis.call('HSET', windows, name .. ' s', digits(now + LOCK_LIFE) .. ' ' .. holder)
return 1
