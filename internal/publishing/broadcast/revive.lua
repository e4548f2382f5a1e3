-- Makes an unfinished job due if it is not, although it waits for no other.
--
-- KEYS  as in queue.lua
-- ARGV  1 its id
-- Returns 'revived' or 'sound'.

--#include queue.lua

if redis.call('ZSCORE', due, id) or not redis.call('ZSCORE', open, id) then
  return reply('sound')
end
local j = load()
if j.place and not isFirst(j) then
  return reply('sound')
end
redis.call('ZREM', due, id) -- after this write a full Redis accepts the next
redis.call('ZADD', due, redis.call('HGET', job, 'at') or digits(now), id)
return reply('revived')
