-- Removes members from a topic, and remembers them until their indexes are updated. The removal comes
-- first, which makes a full Redis accept the rest.
--
-- KEYS  1 the topic's members, 2 those who are leaving
-- ARGV  1 the lifetime of KEYS[2] (ms), then user ids
-- Returns how many of them were members.

--#include redisx/lifetime.lua

local removed = redis.call('ZREM', KEYS[1], unpack(ARGV, 2))
local scored = {}
for i = 2, #ARGV do
  scored[2 * i - 3], scored[2 * i - 2] = '0', ARGV[i]
end
redis.call('ZADD', KEYS[2], unpack(scored))
redis.call('PEXPIRE', KEYS[2], longerLife(KEYS[2], ARGV[1]))
return removed
