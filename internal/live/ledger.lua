-- Adds to the ledger of live data, and returns its total in bytes. It works in a full Redis.
--
-- KEYS  the ledger: the Unix second in which data expires -> its bytes
-- ARGV  pairs of a second and a change in bytes
--#include common.lua

if #ARGV > 0 then
  redis.call('HDEL', KEYS[1], '') -- a deletion comes first, for a full Redis
end
for i = 1, #ARGV, 2 do
  redis.call('HINCRBY', KEYS[1], ARGV[i], ARGV[i + 1])
end

local entries, total, last = redis.call('HGETALL', KEYS[1]), 0, 0
for i = 1, #entries, 2 do
  local expiry, bytes = entries[i] * 1000, tonumber(entries[i + 1])
  if expiry > now and bytes ~= 0 then
    total, last = total + bytes, math.max(last, expiry)
  elseif #ARGV > 0 then
    redis.call('HDEL', KEYS[1], entries[i])
  end
end

if #ARGV > 0 and last > 0 then
  redis.call('PEXPIRE', KEYS[1], int(last - now))
end

return math.max(total, 0)
