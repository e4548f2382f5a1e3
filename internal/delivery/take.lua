-- Puts postponed items whose time has come back in line, and claims the first items for a lease.
--
-- KEYS  items
-- ARGV  1 lease, ms   2 maximum items
-- Returns {time in ms, time at which the next item is due or '', member, rank, …}.
local call, items, lease, most = redis.call, KEYS[1], ARGV[1], ARGV[2]
local WAITING = 8 -- scores below this are ranks
local t = call('TIME')
local now = t[1] * 1000 + math.floor(t[2] / 1000)
local answer = { string.format('%.0f', now), '' }

call('ZREM', items, '') -- removes nothing, but a full Redis accepts ZADD only after a deletion
local back = call('ZRANGEBYSCORE', items, WAITING, string.format('(%.0f', now + 1), 'WITHSCORES', 'LIMIT', 0, 256)
for i = 1, #back, 2 do
  local rank, added = math.floor(tonumber(back[i + 1]) % 1 * 8 + 0.5), string.match(back[i], '^%S+ (%d+)') or '0'
  call('ZADD', items, string.format('%d.%s%s', rank, string.rep('0', 13 - #added), added), back[i])
end

local first = call('ZRANGEBYSCORE', items, '-inf', '(' .. WAITING, 'WITHSCORES', 'LIMIT', 0, most)
local leases = {}
for i = 1, #first, 2 do
  local rank = math.floor(tonumber(first[i + 1]))
  leases[i] = string.format('%.3f', now + lease + rank / 8)
  leases[i + 1] = first[i]
  answer[i + 2] = first[i]
  answer[i + 3] = string.format('%d', rank)
end
if leases[1] then
  call('ZADD', items, unpack(leases))
end
answer[2] = call('ZRANGE', items, 0, 0, 'WITHSCORES')[2] or ''
return answer
