-- Records when the notifications that use a stored email were published. That period begins with the creation of the
-- email's hash, and ends with this call. It writes the two times, in Unix ms, to the field 'at'. It works in a full
-- Redis.
--
-- KEYS  1 the email's hash
-- ARGV  1 the lifetime with which the hash was created, ms
-- Returns 1, or 0 if the hash is missing or has no expiry.

--#include inbox/clock.lua

local left = redis.call('PTTL', KEYS[1])
if left < 0 then
  return 0
end

-- A full Redis accepts HSET only if the script has already run a write command, such as this deletion.
redis.call('HDEL', KEYS[1], 'at')
return redis.call('HSET', KEYS[1], 'at', string.format('%d %d', now - (ARGV[1] - left), now))
