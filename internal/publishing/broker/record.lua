-- The record of an idempotency key (idempotencyKey in keys.go).

--#settings REPLAY MISMATCH

-- Returns the line of a request whose record exists, whether it is a replay, and any total (many.lua):
--
--   REPLAY <a word> <the first line>  the request was published before
--   MISMATCH                          the record belongs to another request
local function readRecord(key, print)
  local record = redis.call('HMGET', key, 'print', 'answer', 'online', 'total')
  if record[1] ~= (print or '') then
    return MISMATCH
  end
  return REPLAY .. ' ' .. record[2] .. ' ' .. (record[3] or ''), true, tonumber(record[4])
end

-- Further arguments are more fields and their values.
local function writeRecord(key, print, results, online, life, ...)
  redis.pcall('HSET', key, 'print', print or '', 'answer', '0 ' .. results, 'online', online, ...) -- releases skip a word
  redis.pcall('PEXPIRE', key, life)
end
