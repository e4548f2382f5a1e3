-- Begins the transfer of a broadcast to another slot (move.go), by leaving a token at the destination. If a transfer is
-- running already, the caller shares its token.
--
-- KEYS  1 the destination's key for the token
-- ARGV  1 a new token   2 its lifetime, ms
-- Returns 'begun' and the token to use.

--#include clock.lua

local token = redis.call('GET', KEYS[1])
if not token then
  token = ARGV[1]
  -- This deletes nothing. A full Redis accepts SET only after a deletion.
  redis.call('DEL', KEYS[1])
  redis.call('SET', KEYS[1], token, 'PX', ARGV[2])
end
return reply('begun', token)
