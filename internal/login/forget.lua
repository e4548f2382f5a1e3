-- Notes in a user's list that the logins are being forgotten.
--
-- KEYS[1]  logins:<SHA-256 of the user id>
-- ARGV[1]  lifetime of members, ms
--
-- Returns the handles. They stay listed, so that a retry finds them.

--#include trim.lua

local list, life = KEYS[1], tonumber(ARGV[1])
trim(list, life)
redis.call('ZREM', list, 'forgotten')
local handles = redis.call('ZRANGE', list, 0, -1)
add(list, life, 'forgotten')
return handles
