-- Begins a broadcast's copy to a place, or joins one that has begun.
--
-- KEYS  1 moving
-- ARGV  1 a new token, 2 the ms for which it lasts
-- Returns 'begun' with the token.

--#include clock.lua

local token = redis.call('GET', KEYS[1])
if not token then
  token = ARGV[1]
  redis.call('DEL', KEYS[1]) -- after this write a full Redis accepts the next
  redis.call('SET', KEYS[1], token, 'PX', ARGV[2])
end
return reply('begun', token)
