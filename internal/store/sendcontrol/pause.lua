-- Begins or ends the operator's pause of sending. It works in a full Redis.
--
-- KEYS  1 the hash of the pause and the discards
-- ARGV  1 a new version of that hash   2 '1' to pause, or anything else to resume
-- Returns 1.
-- Delete first, even to pause, because a full Redis accepts HSET only after a deletion.
redis.call('HDEL', KEYS[1], 'paused')
redis.call('HSET', KEYS[1], 'version', ARGV[1])
if ARGV[2] == '1' then
  redis.call('HSET', KEYS[1], 'paused', '1')
end
return 1
