-- Makes the queues that are waiting for a retry due now. A claimed queue looks like one that is due at the end of its
-- lease, so the script leaves alone every queue that is due within one lease from now. It also leaves alone the intents
-- (intent.go), which are in the same sorted set and whose names contain '/'.
--
-- KEYS  1 the sorted set of when the queues are due
-- ARGV  1 the length of a lease, ms
-- Returns 1.
local queues, lease = KEYS[1], ARGV[1]

local t = redis.call('TIME')
local now = t[1] * 1000 + math.floor(t[2] / 1000)

-- This removes nothing. A full Redis accepts ZADD only after a deletion.
redis.call('ZREM', queues, '')
for _, queue in ipairs(redis.call('ZRANGEBYSCORE', queues, string.format('%.0f', now + lease + 1), '+inf')) do
  if not string.find(queue, '/', 1, true) then
    redis.call('ZADD', queues, string.format('%.0f', now), queue)
  end
end
return 1
