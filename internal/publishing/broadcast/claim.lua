-- Takes a lease on the jobs that are due. Its end is also its token, because no two leases of a job end at
-- the same time.
--
-- KEYS  1 due, or leaving
-- ARGV  1 most jobs, 2 the ms of the lease
-- Returns the token, when the next job is due or '', and the ids in their order.

--#include clock.lua

local due, token = KEYS[1], digits(now + ARGV[2])
local ids = redis.call('ZRANGEBYSCORE', due, '-inf', digits(now), 'LIMIT', 0, ARGV[1])
for _, id in ipairs(ids) do
  -- After this write a full Redis accepts the next. It must remove nothing: while the slot migrates, a script
  -- cannot write a key again that it has emptied.
  redis.call('ZREM', due, '')
  redis.call('ZADD', due, token, id)
end
return reply(token, redis.call('ZRANGE', due, 0, 0, 'WITHSCORES')[2] or '', unpack(ids))
