-- Removes the ids of a request's entries from its record, so that a repetition schedules
-- again, unless an attempt is running or has begun meanwhile.
--
-- KEYS  1 the request's record (patterns/idempotent has its fields)
-- ARGV  1 token of the attempt that the caller has seen
-- Returns 1; 0 if the caller must look again later.
local call = redis.call
local t = call('TIME')
local now = t[1] * 1000 + math.floor(t[2] / 1000)
local record = call('HMGET', KEYS[1], 'token', 'until')
if record[1] ~= ARGV[1] or tonumber(record[2] or 0) > now then
  return 0
end
call('HDEL', KEYS[1], 'scheduled')
return 1
