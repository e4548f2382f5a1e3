-- Replaces fields of a request's record, unless another call has changed them meanwhile, to erase
-- another user.
--
-- KEYS  1 the record
-- ARGV  field, value that was read, new value, …
-- Returns 1, 0 if a field has changed or the record has expired.
for i = 1, #ARGV, 3 do
  if redis.call('HGET', KEYS[1], ARGV[i]) ~= ARGV[i + 1] then
    return 0
  end
end
for i = 1, #ARGV, 3 do
  redis.call('HDEL', KEYS[1], ARGV[i]) -- a full Redis accepts a write only after a deletion
  redis.call('HSET', KEYS[1], ARGV[i], ARGV[i + 2])
end
return 1
