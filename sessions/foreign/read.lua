-- Reads a session that another program has written, and lengthens its life if told to.
--
-- KEYS[1]  <prefix><id>
-- ARGV[1]  the size of the largest session that is returned, in bytes
-- ARGV[2]  life from now, ms; 0: leave it
--
-- Returns {value, expiry in ms or -1 for none}, or nil if there is no session. In place of the value, it returns the
-- size of a larger session, and -1 for a key that is not a string.
--
-- A life is only ever lengthened: what the other program wants to keep for longer
-- stays, and a key without expiry gets none.

local key, slide = KEYS[1], tonumber(ARGV[2])
local kind = redis.call('TYPE', key).ok
if kind == 'none' then
  return false
end

local size = kind == 'string' and redis.call('STRLEN', key) or -1
local readable = size >= 0 and size <= tonumber(ARGV[1])

local function clock()
  local t = redis.call('TIME')
  return tonumber(t[1]) * 1000 + math.floor(tonumber(t[2]) / 1000)
end

local left = redis.call('PTTL', key)
if readable and slide > 0 and left >= 0 and left < slide then
  redis.call('PEXPIRE', key, slide)
end
-- PEXPIRETIME needs Redis 7.0. The time left is exact if the clock shows the same
-- millisecond before and after.
local now
repeat
  now, left = clock(), redis.call('PTTL', key)
until clock() == now
return {readable and redis.call('GET', key) or size, left < 0 and -1 or now + left}
