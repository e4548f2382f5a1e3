-- Extends the record of a finished broadcast, which edits and recalls need for as long as there are copies.
--
-- KEYS  the job and its pages
-- Returns 1 if it has extended the job.

--#include inbox/clock.lua
--#settings LIFETIME KEEP_LOG

local left = redis.call('PTTL', KEYS[1])
if left <= 0 or redis.pcall('HEXISTS', KEYS[1], 'audience') ~= 0 then -- an announcement keeps that, and its end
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
