-- Stores a subscription. Its time never goes back, so that of two concurrent renewals the hash keeps the
-- greater claim (owner.go).
--
-- KEYS  the user's subscriptions
-- ARGV  1 id   2 the subscription as JSON, with the field at   3 lifetime, ms
-- Returns the previous value or '', and then all ids and values.

--#include redisx/lifetime.lua

local previous, value = redis.call('HGET', KEYS[1], ARGV[1]) or '', ARGV[2]
local before = string.match(previous, '"at":(%d+)')
if before and tonumber(before) > tonumber(string.match(value, '"at":(%d+)')) then
  value = string.gsub(value, '"at":%d+', '"at":' .. before)
end
redis.call('HSET', KEYS[1], ARGV[1], value)
redis.call('PEXPIRE', KEYS[1], longerLife(KEYS[1], ARGV[3]))
local all = redis.call('HGETALL', KEYS[1])
table.insert(all, 1, previous)
return all
