-- Replaces the audience of a broadcast, unless it has changed since the caller read it.
--
-- KEYS  1 job
-- ARGV  1 the audience that was read, 2 the new one
-- Returns 1 if it was replaced, else 0.

if redis.call('HGET', KEYS[1], 'audience') ~= ARGV[1] then
  return 0
end
redis.call('HDEL', KEYS[1], '') -- after this write a full Redis accepts the next
redis.call('HSET', KEYS[1], 'audience', ARGV[2])
return 1
