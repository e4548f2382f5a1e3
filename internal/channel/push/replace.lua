-- Replaces or removes a subscription, unless it has changed since it was read. It works when Redis is
-- out of memory.
--
-- KEYS  the user's subscriptions
-- ARGV  1 id   2 the value that was read   3 the new value, '' to remove it
-- Returns 1 if it did, else 0.
if redis.call('HGET', KEYS[1], ARGV[1]) ~= ARGV[2] then
  return 0
end
if ARGV[3] == '' then
  redis.call('HDEL', KEYS[1], ARGV[1])
else
  redis.call('HDEL', KEYS[1], '') -- a full Redis accepts a deletion, and then all further writes of the script
  redis.call('HSET', KEYS[1], ARGV[1], ARGV[3])
end
return 1
