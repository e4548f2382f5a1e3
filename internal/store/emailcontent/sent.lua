-- Shortens the life of a stored email that has been sent, provided that it has only this recipient (files.go).
--
-- KEYS  1 the email's hash
-- ARGV  1 the recipient   2 the maximum remaining life, ms
-- Returns 1 if it has shortened the life, and otherwise 0.

if redis.call('HGET', KEYS[1], 'owner') ~= ARGV[1] or redis.call('PTTL', KEYS[1]) <= tonumber(ARGV[2]) then
  return 0
end
return redis.call('PEXPIRE', KEYS[1], ARGV[2])
