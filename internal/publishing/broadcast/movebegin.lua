-- Begins the transfer of a broadcast to another Cluster slot (move.go), by leaving a token at the destination.
-- movewrite.lua writes only while that token is still there. If another transfer is already running, the script returns
-- that transfer's token instead of storing the new one.
--
-- KEYS  1 the destination's key for the token
-- ARGV  1 a new token   2 its lifetime, ms
-- Returns 'begun' and the token to use.

--#include clock.lua

local token = redis.call('GET', KEYS[1])
if not token then
  token = ARGV[1]
  -- This DEL removes nothing. It is here because a full Redis accepts SET only if the script has already run a write
  -- command.
  redis.call('DEL', KEYS[1])
  redis.call('SET', KEYS[1], token, 'PX', ARGV[2])
end
return reply('begun', token)
