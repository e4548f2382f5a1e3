-- Moves a deleted topic from a user's set of topics to the user's set of former topics. The second set lists the
-- deleted topics whose snapshots may contain the user. A snapshot keeps the members that a topic had when it was
-- deleted (record.lua).
--
-- The script writes nothing if the user has been removed from the topic or erased meanwhile. It works in a full Redis,
-- because its first command is a ZREM.
--
-- KEYS  1 the user's topics   2 the user's former topics
-- ARGV  1 the topic   2 the lifetime of the topic's snapshot, ms
-- Returns 0.
local topics, former, topic, life = KEYS[1], KEYS[2], ARGV[1], ARGV[2]

if redis.call('ZREM', topics, topic) == 0 then
  return 0
end

local now = redis.call('TIME')[1] * 1000
local ends = math.max(now + life + 1000, (redis.call('ZSCORE', former, topic) or 0) + 0)
redis.call('ZADD', former, string.format('%d', ends), topic)
redis.call('ZREMRANGEBYSCORE', former, '-inf', string.format('%d', now))

if redis.call('PTTL', former) < life + 0 then
  redis.call('PEXPIRE', former, life)
end
return 0
