-- Adds users to a list of recent logouts, and removes the old entries.
--
-- KEYS[1]  logouts1 or logouts2:recent
-- ARGV[1]  the cutoff, in Unix seconds
-- ARGV[2]  the time up to which entries are removed, in Unix seconds
-- ARGV[3]  how long the key lives, in milliseconds, or 0 if it never expires
-- ARGV[4]  and further ones: the entries, each a user's ID or its hash
--
-- Returns 1.

--#include redisx/lifetime.lua

local key, cutoff, expired, life = KEYS[1], ARGV[1], ARGV[2], ARGV[3]

-- The removal comes first, because a full Redis accepts it, and then all further writes of the script.
redis.call('ZREMRANGEBYSCORE', key, '-inf', expired)

for i = 4, #ARGV do
  redis.call('ZADD', key, 'GT', cutoff, ARGV[i])
end

if life ~= '0' then
  redis.call('PEXPIRE', key, longerLife(key, life))
end

return 1
