-- Begins or ends the operator's pause of sending. It works in a full Redis.
--
-- KEYS  1 the hash that stores whether sending is paused, and the operator's orders to skip messages (discard.lua)
-- ARGV  1 a new value for the hash's field `version`   2 '1' to pause, the value of a restore's pause, or '' to resume
--       3, 4 only after Redis has gone back: a field for the primary, and the ID of the setback
-- Returns 1.

local primary, setback = ARGV[3], ARGV[4]

-- Every node may report the same setback, also after the operator has resumed.
if setback and redis.call('HGET', KEYS[1], primary) == setback then
  return 1
end

local before = redis.call('HGET', KEYS[1], 'paused')

-- Delete first, even to pause. A full Redis accepts HSET only if the script has already run a write command.
redis.call('HDEL', KEYS[1], 'paused')
redis.call('HSET', KEYS[1], 'version', ARGV[1])
if ARGV[2] ~= '' then
  -- An ordinary pause must not release the webhooks that a restore's pause holds.
  redis.call('HSET', KEYS[1], 'paused', ARGV[2] == '1' and before or ARGV[2])
end
if setback then
  redis.call('HSET', KEYS[1], primary, setback, 'setback', ARGV[2])
end
return 1
