-- Adds a handle to a user's list, unless that is full.
--
-- KEYS[1]  logins:<SHA-256 of the user id>
-- ARGV[1]  the handle
-- ARGV[2]  lifetime of members, ms
-- ARGV[3]  the most members
--
-- Returns {1 if it is listed, else 0; µs since forget.lua ran, or -1}.

--#include trim.lua

local list, handle, life, most = KEYS[1], ARGV[1], tonumber(ARGV[2]), tonumber(ARGV[3])
trim(list, life)
local listed = 0
if redis.call('ZSCORE', list, handle) or redis.call('ZCARD', list) < most then
  add(list, life, handle)
  listed = 1
end
local forgotten = redis.call('ZSCORE', list, 'forgotten')
return {listed, forgotten and math.max(now - tonumber(forgotten), 0) or -1}
