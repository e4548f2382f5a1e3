-- Applies a longer retention to a sorted set whose expiry follows its highest score (keyschema.WithScores). It never
-- shortens the key's life.
--
-- KEYS  1 the sorted set
-- ARGV  1 the Life of the key's family, ms
-- Returns 1 if it has extended the key, and otherwise 0.

--#include inbox/clock.lua
--#settings KEEP_BESIDE_LOG

local highest = redis.pcall('ZRANGE', KEYS[1], '-1', '-1', 'WITHSCORES')[2]
local life = highest and highest + KEEP_BESIDE_LOG + ARGV[1] - now
if not life or redis.call('PTTL', KEYS[1]) >= life - 1000 then
  return 0
end

return redis.call('PEXPIRE', KEYS[1], string.format('%d', life))
