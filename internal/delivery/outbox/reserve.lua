-- Postpones a user's queue, so that no node claims it for a while. A node that has lost its lease calls this while it
-- is still sending from the queue. The node does not regain its lease by this.
--
-- KEYS  1 the sorted set of when the queues are due
-- ARGV  1 the queue   2 for how long, ms
-- Returns 1.
local queues, queue, duration = KEYS[1], ARGV[1], ARGV[2]

local t = redis.call('TIME')
local earliest = t[1] * 1000 + math.floor(t[2] / 1000) + duration
local due = redis.call('ZSCORE', queues, queue)

if due and tonumber(due) < earliest then
  -- This removes nothing. A full Redis accepts ZADD only after a deletion.
  redis.call('ZREM', queues, '')
  redis.call('ZADD', queues, string.format('%.0f', earliest), queue)
end
return 1
