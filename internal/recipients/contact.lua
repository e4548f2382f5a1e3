-- Stores a user's contact. Another address ends a suppression.
--
-- KEYS  1 the contact
-- ARGV  1 the address  2 the locale  3 the link key, '' to keep the one that is there  4 the link key if there is none
--       5 the time zone, or ''  6 the fingerprints of the address's spellings
-- Returns 1, or 2 if it has changed the time zone.

--#settings BOUNCE_FIELD

local bounce, zone = unpack(redis.call('HMGET', KEYS[1], BOUNCE_FIELD, 'timezone'), 1, 2)
local key = ARGV[3]
if key == '' then
  key = redis.call('HGET', KEYS[1], 'key') or ARGV[4]
end
redis.call('HSET', KEYS[1], 'email', ARGV[1], 'locale', ARGV[2], 'key', key)
if ARGV[5] == '' then
  redis.call('HDEL', KEYS[1], 'timezone')
else
  redis.call('HSET', KEYS[1], 'timezone', ARGV[5])
end
if bounce and not string.find(ARGV[6], string.match(bounce, '"address":"(%x+)"') or '-', 1, true) then
  redis.call('HDEL', KEYS[1], BOUNCE_FIELD)
end
return (zone or '') ~= ARGV[5] and 2 or 1
