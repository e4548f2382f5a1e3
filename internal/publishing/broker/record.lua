-- The record of an idempotency key (idempotencyKey in keys.go).

--#settings REPLAY MISMATCH

-- Returns the line of a request whose record exists, and whether it is a replay:
--
--   REPLAY <a word> <the first line>  the request was published before
--   MISMATCH                          the record belongs to another request
local function readRecord(key, print)
  local record = redis.call('HMGET', key, 'print', 'answer', 'online')
  if record[1] ~= (print or '') then
    return MISMATCH
  end
  return REPLAY .. ' ' .. record[2] .. ' ' .. (record[3] or ''), true
end

local function writeRecord(key, print, results, online, life)
  redis.pcall('HSET', key, 'print', print or '', 'answer', '0 ' .. results, 'online', online) -- releases skip a word
  redis.pcall('PEXPIRE', key, life)
end
