-- Lists the generated key of an unfinished request, for its retry (retries.go). Running it again changes nothing.
--
-- KEYS  1 the list
--       2 the user's state, if the request is for one user
--       3 the idempotency record, if the request was published without one
--       4 the user's log, if that publish has stored a notification
-- ARGV  1 the list's new member   2 how long it waits for a retry, ms   3 the lifetime of a new state, ms
--       4 to 6 the record's print, results and online   7 and 8 the notification's id and message
-- Returns 1 if it has listed the key, else 0.

--#include inbox/clock.lua record.lua redisx/lifetime.lua

local list, state, record, log = KEYS[1], KEYS[2], KEYS[3], KEYS[4]
local member, life = ARGV[1], ARGV[2]
local ends = string.format('%d', now + life)

-- This comes first, because a full Redis accepts writes only after a deletion.
redis.call('ZREMRANGEBYSCORE', list, string.format('%d', -now), string.format('%d', now))
if redis.call('ZSCORE', list, member) then
  return 0
end

-- After a failover, this server may lack the notification, or have another one under its id. The retry must then store it.
if log then
  local entry = redis.call('XRANGE', log, ARGV[7], ARGV[7])[1]
  if not entry or not string.find(entry[2][2], ARGV[8], 1, true) then
    return 0
  end
end
if record then
  writeRecord(record, ARGV[4], ARGV[5], ARGV[6], life)
end

redis.call('ZADD', list, ends, member)
redis.call('PEXPIRE', list, longerLife(list, life))

if state then
  local isNew = redis.call('EXISTS', state) == 0
  local earlier = redis.call('HMGET', state, 'retries1', 'retriesEnd1')
  local waiting = earlier[2] and earlier[2] + 0 > now and earlier[1] or 0
  redis.call('HSET', state, 'retries1', string.format('%d', waiting + 1), 'retriesEnd1', ends)
  redis.call('HSETNX', state, 'undone', '0') -- see steps.lua
  if isNew then
    redis.call('PEXPIRE', state, ARGV[3])
  end
end
return 1
