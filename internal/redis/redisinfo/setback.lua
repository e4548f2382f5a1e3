-- Decides whether a primary has gone back so far that sending must pause, and brings a node's running time level with
-- that of the other nodes (pulse.go). It works in a full Redis.
--
-- The hash has three fields:
--   mark     grows whenever a node finds the primary empty, or decides on a pause. A node that has not seen the mark
--            before knows that its own loss has been handled.
--   pending  the mark, until a node has stored the pause, whose key may be on another primary
--   offset   the wall time minus the running time, from which a new node learns for how long no node has run
--
-- KEYS  1 the sorted set of the nodes' running times   2 the hash
-- ARGV  1 the node   2 its wall time   3 its last confirmed running time; 0 for a new node
--       4 how much of its own running time is lost   5 the mark that it knows
--       6 '1' if the primary has earlier data, although it may lack the hash
--       All times are in ms.
-- Returns the node's running time, the mark, and the pending mark or 0.

--#settings MAX_LOSS MAX_NODES KEPT

local beats, state, node = KEYS[1], KEYS[2], ARGV[1]
local now, confirmed, ownLoss, knownMark = tonumber(ARGV[2]), tonumber(ARGV[3]), tonumber(ARGV[4]), tonumber(ARGV[5])

local function digits(n)
  return string.format('%.0f', n)
end

local stored = redis.call('HMGET', state, 'mark', 'pending', 'offset')
local mark, pending, offset = tonumber(stored[1] or 0), tonumber(stored[2] or 0), tonumber(stored[3] or 0)
local newest = tonumber(redis.call('ZREVRANGE', beats, 0, 0, 'WITHSCORES')[2] or 0)

-- Neither figure is ever too high. The first misses what was lost before the node started, and the second shrinks while
-- other nodes beat.
local loss = math.max(ownLoss, confirmed - newest)
local hasData = mark > 0 or ARGV[6] == '1'
local mustPause = loss > MAX_LOSS and hasData and mark <= knownMark

if mustPause or mark == 0 then
  mark = math.max(now, knownMark + 1)
end
if mustPause then
  pending = mark
end

local time = math.max(newest, confirmed)
if confirmed == 0 then
  time = math.max(time, now - offset)
end

-- A full Redis accepts the other writes only after a deletion.
redis.call('HDEL', state, 'offset')
redis.call('HSET', state, 'mark', digits(mark), 'pending', digits(pending), 'offset', digits(now - time))

if redis.call('ZCARD', beats) > MAX_NODES then
  redis.call('ZREMRANGEBYSCORE', beats, '-inf', digits(newest - KEPT))
end
redis.call('ZADD', beats, digits(time), node)

return { time, mark, pending }
