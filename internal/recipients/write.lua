-- Replaces a user's record, and tells the user's connections.
--
-- KEYS  1 the record  2 the user's state
-- ARGV  1 the new record, '' for none  2 the channel  3 the message, '' for none
--       4 the record that must be there, '' for none; absent: any
-- Returns 1, or the record that is there instead.

--#settings NO_RECORD

if ARGV[4] then
  local current = redis.call('GET', KEYS[1]) or ''
  if current ~= ARGV[4] then
    return current
  end
end
if ARGV[1] == '' then
  redis.call('DEL', KEYS[1])
else
  redis.call('SET', KEYS[1], ARGV[1]) -- first, because after a write a full Redis accepts all others
  redis.call('HDEL', KEYS[2], NO_RECORD)
end
if ARGV[3] ~= '' then
  redis.pcall('PUBLISH', ARGV[2], ARGV[3])
end
return 1
