-- Erases a user from a stored email. If the user is the only recipient, it deletes the whole hash. Otherwise it deletes
-- only the user's own fields (record.go).
--
-- KEYS  1 the email's hash
-- ARGV  1 the user's ID
-- Returns the number of keys or fields deleted.

if redis.call('HGET', KEYS[1], 'owner') == ARGV[1] then
  return redis.call('DEL', KEYS[1])
end
return redis.call('HDEL', KEYS[1], 'f:' .. ARGV[1], 'v:' .. ARGV[1])
