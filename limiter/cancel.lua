-- Takes an admitted cost out of a window (window.lua) that has no ledger.
--
-- KEYS  1 the window's key
-- ARGV  1 Redis's clock in µs when the cost was admitted
--       2 the cost
-- Returns how much of it was found among the newest entries.

--#include window.lua

local DEPTH = 1000

local key, admitted, missing = KEYS[1], ARGV[1] + 0, ARGV[2] + 0
local found = redis.call('ZRANGE', key, '+inf', ARGV[1], 'BYSCORE', 'REV', 'WITHSCORES', 'LIMIT', 0, DEPTH)

-- Entries of one microsecond leave the window together, so it does not matter which of them has had the cost.
local entries = {}
for i = 1, #found, 2 do
  local at, sum, cost, skew = parse({ found[i], found[i + 1] })
  local less = at - skew == admitted and math.min(cost, missing) or 0
  entries[#entries + 1] = { member = found[i], score = found[i + 1], sum = sum, cost = cost - less, skew = skew, less = less }
  missing = missing - less
  if missing == 0 then break end
end

-- Oldest first, so that no new member equals an old one. ZADD comes first, so that the key keeps its expiry.
local cancelled = 0
for i = #entries, 1, -1 do
  local e = entries[i]
  cancelled = cancelled + e.less
  if cancelled > 0 then
    if e.cost > 0 then
      local form = e.skew > 0 and '%016d:%d:%d' or '%016d:%d'
      redis.call('ZADD', key, e.score, string.format(form, (e.sum - cancelled) % 1e15, e.cost, e.skew))
    end
    redis.call('ZREM', key, e.member)
  end
end
return cancelled
