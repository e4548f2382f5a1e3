-- Begins or ends the operator's pause of sending. It works in a full Redis.
--
-- KEYS  1 the hash that stores whether sending is paused, and the operator's orders to skip messages (discard.lua)
-- ARGV  1 a new value for the hash's field `version`   2 '1' to pause, the value of a restore's pause, or '' to resume
-- Returns 1.

local before = redis.call('HGET', KEYS[1], 'paused')

-- Delete first, even to pause. A full Redis accepts HSET only if the script has already run a write command.
redis.call('HDEL', KEYS[1], 'paused')
redis.call('HSET', KEYS[1], 'version', ARGV[1])
if ARGV[2] ~= '' then
  -- An ordinary pause must not release the webhooks that a restore's pause holds.
  redis.call('HSET', KEYS[1], 'paused', ARGV[2] == '1' and before or ARGV[2])
end
return 1
