-- Creates the hash that stores the email content of a publish request (record.go).
--
-- KEYS  1 the hash
-- ARGV  1 its lifetime, ms   2… its fields and values
-- Returns 1.

-- The maximum number of arguments for one HSET. The embedded Redis has a small Lua stack.
local AT_ONCE = 1000

for i = 2, #ARGV, AT_ONCE do
  redis.call('HSET', KEYS[1], unpack(ARGV, i, math.min(i + AT_ONCE - 1, #ARGV)))
end
return redis.call('PEXPIRE', KEYS[1], ARGV[1])
