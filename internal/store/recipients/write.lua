-- Replaces a user's record, and tells the user's connections.
--
-- KEYS  1 the record  2 the user's state  3 the records of unsubscribes, only with edits
-- ARGV  1 the new record, '' for none  2 the channel  3 the message, '' for none
--       4 the record that must be there, '' for none  5 '1' to write even if Redis is full  6… the edits of origins.lua
-- Returns 1, or the record that is there instead.

--#include origins.lua
--#settings NO_RECORD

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
if ARGV[3] ~= '' then
  redis.pcall('PUBLISH', ARGV[2], ARGV[3])
end
return 1
