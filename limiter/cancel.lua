-- Refunds a cost that was counted toward a rate limit. The limit's sliding window is a sorted set with one entry for
-- each script run that admitted a cost (window.lua). It refunds nothing of the blocks that nodes have reserved in
-- advance (ledger.lua).
--
-- KEYS  1 the window's key
-- ARGV  1 when the cost was admitted, in µs by Redis's clock
--       2 the cost
-- Returns how much it has refunded. That can be less than the cost, because the entry may have been removed already,
-- and because the script searches only the newest DEPTH entries.

--#include window.lua

local DEPTH = 1000

local key, admitted, missing = KEYS[1], ARGV[1] + 0, ARGV[2] + 0
local found = redis.call('ZRANGE', key, '+inf', ARGV[1], 'BYSCORE', 'REV', 'WITHSCORES', 'LIMIT', 0, DEPTH)

-- Take the cost out of any entries that were admitted in the given microsecond. They leave the window together, so it
-- does not matter which of them had the cost.
local entries = {}
for i = 1, #found, 2 do
  local at, sum, cost, skew = parse({ found[i], found[i + 1] })
  local isLedger = string.find(found[i], ',', 1, true)
  local less = at - skew == admitted and not isLedger and math.min(cost, missing) or 0
  entries[#entries + 1] = { member = found[i], score = found[i + 1], sum = sum, cost = cost - less, less = less }
  missing = missing - less
  if missing == 0 then break end
end

-- This ZREM removes nothing. A full Redis accepts the ZADD below only if the script has already run a write command.
redis.call('ZREM', key, '')

-- Each entry's member in the sorted set contains a running sum of the costs. So the oldest changed entry and all newer
-- ones must be rewritten. Go from the oldest to the newest, so that no new member equals an old one. Add each new
-- member before removing the old one, because Redis deletes an empty sorted set, and the key would then be created
-- again without its expiry.
local cancelled = 0
for i = #entries, 1, -1 do
  local e = entries[i]
  cancelled = cancelled + e.less
  if cancelled > 0 then
    if e.cost > 0 then
      local rest = string.match(e.member, '^%d+:%d+(.*)')
      redis.call('ZADD', key, e.score, string.format('%016d:%d', (e.sum - cancelled) % 1e15, e.cost) .. rest)
    end
    redis.call('ZREM', key, e.member)
  end
end
return cancelled
