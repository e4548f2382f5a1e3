-- Adds members to a sorted set, renews the set's expiry, and trims it by age and by size. It trims by age only if the
-- key already had an expiry before this call. So a call that creates the set does not remove any members for being too
-- old.
--
-- KEYS  1 the sorted set
-- ARGV  five arguments for each member: its score, the member, the highest score that counts as too old, the set's
--       maximum size, and its lifetime in ms. The last three apply to the whole set, so the script reads them only for
--       the first member.
-- Returns how many of the members are new.

local key = KEYS[1]
local expired, limit, life = ARGV[3], ARGV[4] + 0, ARGV[5]

local scored = {}
for i = 1, #ARGV, 5 do
  table.insert(scored, ARGV[i])
  table.insert(scored, ARGV[i + 1])
end
local added = redis.call('ZADD', key, unpack(scored))

local left = redis.call('PTTL', key)
-- Never shorten the key's life. redisx/lifetime.lua explains why.
if left < life + 0 then
  redis.call('PEXPIRE', key, life)
end

local existed = left >= 0
if existed then
  redis.call('ZREMRANGEBYSCORE', key, '-inf', expired)
end
if added > limit or (existed and added > 0) then
  redis.call('ZREMRANGEBYRANK', key, 0, -limit - 1)
end
return added
