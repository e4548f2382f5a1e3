-- Applies a longer retention to a user whose log got its expiry under a shorter one. It first trims the notifications
-- that had already expired (inbox/raise.lua). It never shortens a key's life, and leaves a key without an expiry as it
-- is.
--
-- KEYS  1 the log   2 the user's state
--       3… the user's other keys that expire with the log. The script does not take their names from KEYS, because
--       applyRaise derives them from the log's name.
-- Returns 1 if it has extended the log, and otherwise 0.

--#include inbox/clock.lua inbox/raise.lua
--#settings RETENTION KEEP_LOG

local log, state = KEYS[1], KEYS[2]
local left = redis.call('PTTL', log)
if left <= 0 then
  return 0
end

-- If a key has the wrong type, pcall returns an error, which the next lines treat as a missing value.
local newest = redis.pcall('XREVRANGE', log, '+', '-', 'COUNT', 1)[1]
local last = tonumber(redis.pcall('HGET', state, 'last')) or newest and tonumber(string.match(newest[1], '^%d+'))
if not last or now + left >= last + RETENTION then
  return 0
end

local life = last + KEEP_LOG - now
applyRaise(log, last, left, life)
redis.call('PEXPIRE', log, string.format('%d', life))
return 1
