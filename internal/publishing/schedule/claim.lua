-- Claims a shard for a node, or extends its claim, and returns the ids that are due. If
-- nothing is due, it releases the claim.
--
-- KEYS  1 the shard's lease   2, 3 its due zsets: the original lane and the newer one (lane.go)
-- ARGV  1 node   2 lease, ms   3 maximum ids of a lane   4, 5 how many due ids of each lane are skipped
--       6 ids to remove before, separated by spaces
-- Returns {time in ms, '1' if claimed, time at which the next id is due or '', n, ids of the newer lane, ids
-- of the original one}. n is how many values belong to the newer lane. Unless it is 0, every id is followed by
-- its score. Returns {time, '0', '', '0'} if another node has the claim.

--#include remove.lua

local call = redis.call
remove(ARGV[6])
local t = call('TIME')
local now = string.format('%d', t[1] * 1000 + math.floor(t[2] / 1000))
local holder = call('GET', KEYS[1])
if holder and holder ~= ARGV[1] then
  return {now, '0', '', '0'}
end
local lanes = 1 + call('EXISTS', KEYS[3])
local ids = lanes == 2 and call('ZRANGEBYSCORE', KEYS[3], '-inf', now, 'WITHSCORES', 'LIMIT', ARGV[5], ARGV[3]) or {}
local n = #ids
if n == 0 then
  ids = call('ZRANGEBYSCORE', KEYS[2], '-inf', now, 'LIMIT', ARGV[4], ARGV[3])
else
  for i, value in ipairs(call('ZRANGEBYSCORE', KEYS[2], '-inf', now, 'WITHSCORES', 'LIMIT', ARGV[4], ARGV[3])) do
    ids[n + i] = value
  end
end
if #ids > 0 then
  call('SET', KEYS[1], ARGV[1], 'PX', ARGV[2])
  return {now, '1', '', string.format('%d', n), unpack(ids)}
end
if holder then
  call('DEL', KEYS[1])
end
local soonest
for i = 1, lanes do
  local at = call('ZRANGEBYSCORE', KEYS[1 + i], '(' .. now, '+inf', 'WITHSCORES', 'LIMIT', 0, 1)[2]
  if at and (not soonest or tonumber(at) < tonumber(soonest)) then
    soonest = at
  end
end
return {now, '1', soonest or '', '0'}
