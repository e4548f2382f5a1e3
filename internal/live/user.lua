-- Keeps a user's side of live grants: the index of resources, and the refusals that cover a workspace or all resources.
-- A grant enters the index before it is made, and a denial is recorded here before the index is read. So the denial either
-- finds the resource, or refuses the grant.
--
-- KEYS  the user's index, and the user's refusals
-- ARGV  1 'refuse', 'check' or 'index'; 2 the escaped workspace, or '*' for all; for 'index': 3 the resource, 4 ttl in ms
-- Reply how many more ms the user is refused in the workspace, or 0
--#include clock.lua
--#include redisx/lifetime.lua
--#settings REFUSAL_MS

local indexKey, refusedKey = KEYS[1], KEYS[2]

if ARGV[1] == 'refuse' then
  redis.call('ZREMRANGEBYSCORE', refusedKey, '-inf', int(now)) -- a deletion comes first, for a full Redis
  redis.call('ZADD', refusedKey, int(now + REFUSAL_MS), ARGV[2])
  redis.call('PEXPIRE', refusedKey, REFUSAL_MS)
  return REFUSAL_MS
end

local ends = redis.call('ZMSCORE', refusedKey, '*', ARGV[2])
local left = math.max(tonumber(ends[1] or 0), tonumber(ends[2] or 0), now) - now

if left == 0 and ARGV[1] == 'index' then
  local life = ARGV[4] + REFUSAL_MS -- the grant itself is made a little later
  redis.call('ZADD', indexKey, 'GT', int(now + life), ARGV[3])
  redis.call('ZREMRANGEBYSCORE', indexKey, '-inf', int(now))
  redis.call('PEXPIRE', indexKey, longerLife(indexKey, int(life)))
end

return left
