-- Reads or changes a ledger of large attachments (ledger.go). The ledger tracks their total size, so that it can be
-- limited. It is a sorted set of email IDs, and each ID ends with the size of that email's attachments in KiB. An ID's
-- score is the time when it was added or last checked. The set also has the member 'sum', whose score is the total size
-- with a minus sign.
--
-- KEYS  1 the ledger
-- ARGV  1 the operation, and then its arguments:
--
--   add     The limit in KiB or 0 for none, the ledger's lifetime in ms, and the IDs. If the sum has reached the
--           limit, it adds nothing and returns {'0'}. Otherwise it adds the IDs and returns {'1'}.
--   take    A count and an age in ms. It picks up to that many IDs that were added or last checked at least that long
--           ago, and marks them as checked now. Returns {sum, ID, …}. The caller checks whether those emails exist.
--   remove  The IDs. Returns {sum}.
--
-- `take` and `remove` work in a full Redis.

--#include inbox/clock.lua redisx/lifetime.lua

local call, ledger, operation = redis.call, KEYS[1], ARGV[1]
local time = string.format('%d', now)
local sum = 0 - tonumber(call('ZSCORE', ledger, 'sum') or 0)

local function sizeOf(id) return tonumber(string.match(id, '%d+$')) end

if operation == 'add' then
  if ARGV[2] ~= '0' and sum >= tonumber(ARGV[2]) then
    return {'0'}
  end

  for i = 4, #ARGV do
    sum = sum + call('ZADD', ledger, time, ARGV[i]) * sizeOf(ARGV[i])
  end
  call('ZADD', ledger, string.format('%d', -sum), 'sum')
  call('PEXPIRE', ledger, longerLife(ledger, ARGV[3]))
  return {'1'}
end

if operation == 'take' then
  local ids = call('ZRANGEBYSCORE', ledger, '1', string.format('%d', now - ARGV[3]), 'LIMIT', '0', ARGV[2])
  for _, id in ipairs(ids) do
    -- A full Redis accepts ZADD only if the script has already run a write command, such as this deletion.
    call('ZREM', ledger, id)
    call('ZADD', ledger, time, id)
  end
  table.insert(ids, 1, string.format('%d', sum))
  return ids
end

for i = 2, #ARGV do
  sum = sum - call('ZREM', ledger, ARGV[i]) * sizeOf(ARGV[i])
end
if call('ZCARD', ledger) > 1 then
  call('ZADD', ledger, string.format('%d', -sum), 'sum')
else
  call('DEL', ledger)
end
return {string.format('%d', sum)}
