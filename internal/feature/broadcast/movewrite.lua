-- Writes a step of a broadcast's copy: some pages, and with the last of them the record.
--
-- KEYS  place.keys
-- ARGV  1 the token of the copy, 2 the ms for which it lasts
--       3 the ms that the broadcast has left
--       4 pages, with '\v' between them, which replace those from 5 to 6
--       7 '1' if a record that is there stays
--       8 '1' if a full Redis must accept the step
--       then, in the last step, the record's fields and values
-- Returns 'written', or 'overtaken' if what the caller has read may be out of date.

--#include clock.lua redisx/lifetime.lua

local record, pages, moving = KEYS[1], KEYS[2], KEYS[3]
local token, tokenLife, life, newPages, from, to = unpack(ARGV, 1, 6)
local keepsRecord, insists, isLast = ARGV[7] == '1', ARGV[8] == '1', ARGV[9]

if redis.call('GET', moving) ~= token then
  return reply('overtaken')
end

-- A full Redis rejects only the first write.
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
