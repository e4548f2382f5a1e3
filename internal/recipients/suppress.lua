-- Records that an email to a user has bounced. It does nothing if the user's contact details have been removed, or if
-- the user's email address is no longer the one that bounced.
--
-- KEYS  1 the hash of the user's contact details
-- ARGV  1 the address that has bounced   2 the bounce
-- Returns 1.

--#settings BOUNCE_FIELD

if redis.call('HGET', KEYS[1], 'email') == ARGV[1] then
  redis.call('HSET', KEYS[1], BOUNCE_FIELD, ARGV[2])
end
return 1
