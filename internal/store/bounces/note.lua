-- Adds members to a zset, renews it, and trims it by age and size.
--
-- KEYS  1 the zset
-- ARGV  a score, its member, the score up to which members are too old, the most members, …
-- Returns how many members are new.

--#settings LIFE

local key = KEYS[1]
local expired, limit = ARGV[3], ARGV[4] + 0

local scored = {}
for i = 1, #ARGV, 4 do
  table.insert(scored, ARGV[i])
  table.insert(scored, ARGV[i + 1])
end
local added = redis.call('ZADD', key, unpack(scored))

local left = redis.call('PTTL', key)
if left < LIFE then -- see redisx/lifetime.lua
  redis.call('PEXPIRE', key, LIFE)
end

local existed = left >= 0
if existed then
  redis.call('ZREMRANGEBYSCORE', key, '-inf', expired)
end
if added > limit or (existed and added > 0) then
  redis.call('ZREMRANGEBYRANK', key, 0, -limit - 1)
end
return added
