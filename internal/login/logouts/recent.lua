-- Adds a user to the list of recent logouts, and removes the old entries.
--
-- KEYS[1]  logouts1
-- ARGV[1]  the user's ID
-- ARGV[2]  the cutoff, in Unix seconds
-- ARGV[3]  the time up to which entries are removed, in Unix seconds
-- ARGV[4]  how long the key lives, in milliseconds
--
-- Returns 1.

--#include redisx/lifetime.lua

local key, user, cutoff, expired, life = KEYS[1], ARGV[1], ARGV[2], ARGV[3], ARGV[4]

-- The removal comes first, because a full Redis accepts it, and then all further writes of the script.
redis.call('ZREMRANGEBYSCORE', key, '-inf', expired)
redis.call('ZADD', key, 'GT', cutoff, user)
redis.call('PEXPIRE', key, longerLife(key, life))

return 1
