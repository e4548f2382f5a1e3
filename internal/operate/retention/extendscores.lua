-- Applies a longer retention to a sorted set whose scores are times, and whose expiry is counted from its highest score
-- (keyschema.WithScores). It never moves an existing expiry earlier, but it can give an expiry to a key that has none.
--
-- KEYS  1 the sorted set
-- ARGV  1 how much longer than the retention such a key lives (keyschema.Family.Life), ms
-- Returns 1 if it has set the key's expiry, and otherwise 0.

--#include inbox/clock.lua
--#settings KEEP_BESIDE_LOG

local highest = redis.pcall('ZRANGE', KEYS[1], '-1', '-1', 'WITHSCORES')[2]
local life = highest and highest + KEEP_BESIDE_LOG + ARGV[1] - now
if not life or redis.call('PTTL', KEYS[1]) >= life - 1000 then
  return 0
end

return redis.call('PEXPIRE', KEYS[1], string.format('%d', life))
