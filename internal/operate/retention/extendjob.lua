-- Applies a longer retention to a finished broadcast. Edits and recalls need its record for as long as users have
-- copies of it.
--
-- KEYS  1 the broadcast's record   2 the sorted set that stores its recipients ("pages")
-- Returns 1 if it has extended the record, and otherwise 0.

--#include inbox/clock.lua
--#settings LIFETIME KEEP_LOG

local left = redis.call('PTTL', KEYS[1])
-- Do not extend a record that has the field `audience`. It belongs either to an unfinished broadcast or to an
-- announcement (a broadcast to everyone), which has its own end time.
if left <= 0 or redis.pcall('HEXISTS', KEYS[1], 'audience') ~= 0 then
  return 0
end

local finished = tonumber(redis.call('HGET', KEYS[1], 'finished'))
if not finished or now + left >= finished + LIFETIME then
  return 0
end

local life = finished + KEEP_LOG + 3600000 - now
for _, key in ipairs(KEYS) do
  left = redis.call('PTTL', key)
  if left > 0 and left < life then
    redis.call('PEXPIRE', key, string.format('%d', life))
  end
end
return 1
