-- Begins or ends the operator's pause of sending. It works in a full Redis.
--
-- KEYS  1 the hash that stores whether sending is paused, and the operator's orders to skip messages (discard.lua)
-- ARGV  1 a new value for the hash's field `version`   2 '1' to pause, or anything else to resume
-- Returns 1.

-- Delete first, even to pause. A full Redis accepts HSET only if the script has already run a write command.
redis.call('HDEL', KEYS[1], 'paused')
redis.call('HSET', KEYS[1], 'version', ARGV[1])
if ARGV[2] == '1' then
  redis.call('HSET', KEYS[1], 'paused', '1')
end
return 1
