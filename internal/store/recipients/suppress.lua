-- Stores a bounce in a user's contact. It does nothing if the contact has been removed, or has another address by now.
--
-- KEYS  1 the contact
-- ARGV  1 the address that has bounced   2 the bounce
-- Returns 1.

--#settings BOUNCE_FIELD

if redis.call('HGET', KEYS[1], 'email') == ARGV[1] then
  redis.call('HSET', KEYS[1], BOUNCE_FIELD, ARGV[2])
end
return 1
