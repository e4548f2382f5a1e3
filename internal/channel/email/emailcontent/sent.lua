-- Shortens the lifetime of a stored email that has been sent, provided that the given user is its only recipient
-- (Store.Sent in files.go).
--
-- KEYS  1 the email's hash
-- ARGV  1 the user's ID   2 the maximum remaining lifetime, ms
-- Returns 1 if it has shortened the lifetime, and otherwise 0.

if redis.call('HGET', KEYS[1], 'owner') ~= ARGV[1] or redis.call('PTTL', KEYS[1]) <= tonumber(ARGV[2]) then
  return 0
end
return redis.call('PEXPIRE', KEYS[1], ARGV[2])
