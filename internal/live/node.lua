-- Renews or ends a node's lease, and returns when a node's lease last ran out, in Unix ms, or 0. It works in a full Redis.
--
-- KEYS  the nodes, by the end of their leases
-- ARGV  1 the node; 2 the length of its lease in ms, or 0 if it has no viewers
--#include common.lua
--#settings LONG_LEASE_MS

local DEATH = '!death' -- its score is minus the time

local key, node, length = KEYS[1], ARGV[1], tonumber(ARGV[2])
local ended = redis.call('ZRANGEBYSCORE', key, '0', int(now), 'WITHSCORES')
local died = ended[#ended]

redis.call('ZREM', key, node) -- a deletion comes first, for a full Redis

if died then
  redis.call('ZREMRANGEBYSCORE', key, '0', int(now))
  redis.call('ZADD', key, int(-died), DEATH)
end

if length > 0 then
  redis.call('ZADD', key, int(now + length), node)
end

if died or length > 0 then
  redis.call('PEXPIRE', key, LONG_LEASE_MS + length)
end

return -tonumber(redis.call('ZSCORE', key, DEATH) or 0)
