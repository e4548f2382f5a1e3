-- Decides whether a primary has gone back so far that sending must pause, and brings a node's running time level with
-- that of the other nodes (pulse.go). It works in a full Redis.
--
-- The hash has these fields:
--   mark     the ID of the last loss that a node has handled. It grows whenever a node finds the primary empty, or
--            decides on a pause. A node that finds a higher mark than it knows does not pause again.
--   pending  the mark, until a node has stored the pause, whose key may be on another primary
--   offset   the wall time minus the running time, from which a new node learns for how long no node has run
--   jumped   the running time after its last jump, which is an advance that no beats have made
--
-- KEYS  1 the sorted set of the nodes' running times   2 the hash
-- ARGV  1 the node   2 its wall time   3 its last confirmed running time; 0 for a new node
--       4 the running time from which its own beats are missing   5 the time since its last confirmed beat
--       6 the mark that it knows   7 '1' if the primary has earlier data, although it may lack the hash
--       All times are in ms.
-- Returns the node's running time, the mark, and the pending mark or 0.

--#settings MAX_LOSS MAX_STEP MIN_OVERLAP MAX_NODES KEPT

local beats, state, node = KEYS[1], KEYS[2], ARGV[1]
local now, confirmed, missingFrom = tonumber(ARGV[2]), tonumber(ARGV[3]), tonumber(ARGV[4])
local idle, knownMark = tonumber(ARGV[5]), tonumber(ARGV[6])

local function digits(n)
  return string.format('%.0f', n)
end

local stored = redis.call('HMGET', state, 'mark', 'pending', 'offset', 'jumped')
local mark, pending = tonumber(stored[1] or 0), tonumber(stored[2] or 0)
local offset, jumped = tonumber(stored[3] or 0), tonumber(stored[4] or 0)
local newest = tonumber(redis.call('ZREVRANGE', beats, 0, 0, 'WITHSCORES')[2] or 0)

-- The node's own missing beats leave out what was lost before it started, and the distance to the newest beat shrinks
-- while other nodes beat. So neither figure is too high.
local loss = confirmed - math.min(missingFrom, newest)

-- If other nodes were beating here while this one made its missing beats, it was using a primary that a failover had
-- replaced. This primary has not gone back.
local overlap = newest - missingFrom - idle
if overlap > MIN_OVERLAP and jumped <= missingFrom then
  loss, confirmed = 0, newest
end

local hasData = mark > 0 or ARGV[7] == '1'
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
if time > newest + MAX_STEP then
  jumped = time
end

-- A full Redis accepts the other writes only after a deletion.
redis.call('HDEL', state, 'offset')
redis.call('HSET', state, 'mark', digits(mark), 'pending', digits(pending), 'offset', digits(now - time), 'jumped', digits(jumped))

if redis.call('ZCARD', beats) > MAX_NODES then
  redis.call('ZREMRANGEBYSCORE', beats, '-inf', digits(newest - KEPT))
end
redis.call('ZADD', beats, digits(time), node)

return { time, mark, pending }
