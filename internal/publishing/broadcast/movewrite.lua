-- Writes part of a broadcast to the Cluster slot to which it is being transferred (move.go). Each call is one step of
-- the transfer. Each step writes some pages of recipients (sorted-set members that hold user IDs), and the last step
-- also writes the record.
--
-- KEYS  the destination's keys (place.keys)
-- ARGV  1 the transfer's token   2 the token's new lifetime, ms
--       3 the broadcast's remaining life, ms
--       4 the pages, separated by '\v'   5 and 6 the range of stored pages that they replace
--       7 '1' to keep a record that the destination already has
--       8 '1' to write even if Redis is full
--       9… in the last step only, the record's fields and values
-- Returns 'written'. If the token that movebegin.lua left at the destination is gone or has been replaced, it writes
-- nothing and returns 'overtaken', because the data that the caller has read may then be stale.

--#include clock.lua redisx/lifetime.lua

local record, pages, moving = KEYS[1], KEYS[2], KEYS[3]
local token, tokenLife, life, newPages, from, to = unpack(ARGV, 1, 6)
local keepsRecord, insists, isLast = ARGV[7] == '1', ARGV[8] == '1', ARGV[9]

if redis.call('GET', moving) ~= token then
  return reply('overtaken')
end

-- This HDEL removes nothing. It is here because a full Redis accepts the following writes only if the script has
-- already run a write command.
if insists then
  redis.call('HDEL', record, '')
end
redis.call('SET', moving, token, 'PX', tokenLife)

if newPages ~= '' then
  redis.call('ZREMRANGEBYLEX', pages, from, to)
  for page in string.gmatch(newPages, '[^\v]+') do
    redis.call('ZADD', pages, 0, page)
  end
end

local function renew(key)
  if life + 0 > 0 then
    redis.call('PEXPIRE', key, longerLife(key, life))
  end
end

renew(pages)
if not isLast then
  return reply('written')
end

if not keepsRecord or redis.call('HEXISTS', record, 'mode') == 0 then
  redis.call('DEL', record)
  redis.call('HSET', record, 'moved', '1', unpack(ARGV, 9))
  renew(record)
end
redis.call('DEL', moving)
return reply('written')
