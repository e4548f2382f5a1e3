-- Keeps a user's side of live grants: the index of resources, and the refusals that cover a workspace or all resources.
-- A grant enters the index before it is made, and a denial is recorded here before the index is read. So the denial either
-- finds the resource, or refuses the grant.
--
-- KEYS  the user's index, and the user's refusals
-- ARGV  1 'refuse', 'check' or 'index'; 2 the escaped workspace, or '*' for all; for 'index': 3 the resource, 4 ttl in ms
-- Reply how many more ms the user is refused in the workspace, or 0; then the index's footprints before and after
--#include common.lua
--#settings REFUSAL_MS

local indexKey, refusedKey = KEYS[1], KEYS[2]

if ARGV[1] == 'refuse' then
  redis.call('ZREMRANGEBYSCORE', refusedKey, '-inf', int(now)) -- a deletion comes first, for a full Redis
  redis.call('ZADD', refusedKey, int(now + REFUSAL_MS), ARGV[2])
  redis.call('PEXPIRE', refusedKey, REFUSAL_MS)
end

local ends = redis.call('ZMSCORE', refusedKey, '*', ARGV[2])
local left = math.max(tonumber(ends[1] or 0), tonumber(ends[2] or 0), now) - now

if left > 0 or ARGV[1] ~= 'index' then
  return {left, 0, 0, 0, 0}
end

-- The last 128 entries stand for all. With an entry of over 64 bytes, Redis no longer stores a small set compactly.
local function footprint()
  local entries, total, base = redis.call('ZRANGE', indexKey, -128, -1), 0, 100
  for _, entry in ipairs(entries) do
    total = total + #entry
    base = #entry > 64 and 1000 or base
  end
  return footprintOf(indexKey, #indexKey + base, math.ceil(total / math.max(#entries, 1)) + 110)
end

local life = ARGV[4] + REFUSAL_MS -- the grant itself is made a little later
local oldExpiry, oldSize = footprint()

redis.call('ZADD', indexKey, 'GT', int(now + life), ARGV[3])
redis.call('ZREMRANGEBYSCORE', indexKey, '-inf', int(now))
keep(indexKey, life, oldExpiry)

return {0, oldExpiry, oldSize, footprint()}
