-- Stores the cutoff of a user's logout in the mark that expires, unless a later one is stored already.
--
-- KEYS[1]  user:{id}:logout1
-- ARGV[1]  the cutoff, in Unix seconds
-- ARGV[2]  how long the key lives, in milliseconds
-- ARGV[3]  "+" for an erasure, and otherwise ""
--
-- Returns the cutoff that is now stored.

--#include redisx/lifetime.lua

local key, cutoff, life, sign = KEYS[1], ARGV[1], ARGV[2], ARGV[3]

local storedSign, stored = string.match(redis.call('GET', key) or '', '^(%+?)(%d+)$')
if stored and tonumber(stored) > tonumber(cutoff) then
  cutoff = stored
end

-- An erasure neither ends nor extends the time in which a logout rejects tokens without iat.
if sign == '+' and storedSign == '' then
  sign, life = '', '1'
end

life = longerLife(key, life)

-- A full Redis accepts a deletion, and then all further writes of the script.
redis.call('DEL', key)
redis.call('SET', key, sign .. cutoff, 'PX', life)

return cutoff
