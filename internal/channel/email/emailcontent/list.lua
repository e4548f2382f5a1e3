-- Adds a stored email to the list of emails for one user or about one resource, and removes the expired emails from
-- that list. The list is a sorted set, whose scores are the times of expiry.
--
-- KEYS  1 the list
-- ARGV  1 the email's lifetime, ms   2 the member that stands for the email in this list (Store.lists in put.go)
-- Returns 1.

--#include inbox/clock.lua redisx/lifetime.lua

-- Add a minute, because the email's hash is written after this call, and so expires a little later.
local life = string.format('%d', ARGV[1] + 60000)

redis.call('ZADD', KEYS[1], string.format('%d', now + life), ARGV[2])
redis.call('ZREMRANGEBYSCORE', KEYS[1], '-inf', string.format('%d', now))
return redis.call('PEXPIRE', KEYS[1], longerLife(KEYS[1], life))
