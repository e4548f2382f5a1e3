-- Keeps a queue from being claimed for a time, without giving the caller a claim on it.
--
-- KEYS  due queues
-- ARGV  1 queue   2 the time, ms
-- Returns 1.
local queues, queue, duration = KEYS[1], ARGV[1], ARGV[2]

local t = redis.call('TIME')
local earliest = t[1] * 1000 + math.floor(t[2] / 1000) + duration
local due = redis.call('ZSCORE', queues, queue)

if due and tonumber(due) < earliest then
  redis.call('ZREM', queues, '') -- removes nothing, but a full Redis accepts ZADD only after a deletion
  redis.call('ZADD', queues, string.format('%.0f', earliest), queue)
end
return 1
