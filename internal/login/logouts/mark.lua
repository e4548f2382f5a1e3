-- Stores the cutoff of a user's logout, unless a later one is stored already.
--
-- KEYS[1]  user:{id}:logout1
-- ARGV[1]  the cutoff, in Unix seconds
-- ARGV[2]  how long the key lives, in milliseconds
--
-- Returns the cutoff that is now stored.

--#include redisx/lifetime.lua

local key, cutoff, life = KEYS[1], ARGV[1], ARGV[2]

local stored = redis.call('GET', key)
if (tonumber(stored) or 0) > tonumber(cutoff) then
  cutoff = stored
end

life = longerLife(key, life)

-- A full Redis accepts a deletion, and then all further writes of the script.
redis.call('DEL', key)
redis.call('SET', key, cutoff, 'PX', life)

return cutoff
