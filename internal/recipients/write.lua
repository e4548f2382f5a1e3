-- Replaces a user's record, and tells the user's connections.
--
-- KEYS  1 the record  2 the user's state  3 the records of unsubscribes, only with edits
-- ARGV  1 the new record, '' for none  2 the channel  3 the message, '' for none
--       4 the record that must be there, '' for none  5 '1' to write even if Redis is full  6… the edits of origins.lua
-- Returns 1, or the record that is there instead.

--#include origins.lua
--#settings NO_RECORD INDEXED

local current = redis.pcall('GET', KEYS[1])
if type(current) ~= 'string' then -- a key of another type counts as no record
  current = ''
end
if current ~= ARGV[4] or not originsUnchanged(6) then
  return current
end
-- A full Redis rejects SET only as a script's first write, and never rejects HDEL.
if ARGV[1] == '' then
  redis.call('DEL', KEYS[1])
elseif ARGV[5] == '1' then
  redis.call('HDEL', KEYS[2], NO_RECORD)
  redis.call('SET', KEYS[1], ARGV[1])
else
  redis.call('SET', KEYS[1], ARGV[1])
  redis.call('HDEL', KEYS[2], NO_RECORD)
end
editOrigins(6)

-- The state says when the preferences last changed, for nodes that have missed the message. It also says whether the
-- record has a pause, so that a new connection reads the record only then (inbox/stateeach.lua).
local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
local pauseLeft = (string.byte(ARGV[1], 1, 1) or 0) > INDEXED and string.match(string.sub(ARGV[1], -16), '%d+') - now or 0
local life = redis.call('PTTL', KEYS[2])
if ARGV[3] ~= '' and (pauseLeft > 0 or life ~= -2) then
  redis.call('HSET', KEYS[2], 'chosenAt', string.format('%d', now))
end
if pauseLeft > 0 then
  redis.call('HSET', KEYS[2], 'paused', '')
  if life ~= -1 and life < pauseLeft then
    redis.call('PEXPIRE', KEYS[2], string.format('%d', pauseLeft))
  end
else
  redis.call('HDEL', KEYS[2], 'paused')
end

if ARGV[3] ~= '' then
  redis.pcall('PUBLISH', ARGV[2], ARGV[3])
end
return 1
