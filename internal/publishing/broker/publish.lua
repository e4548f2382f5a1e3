-- The common script: publishes single notifications, each with or without an idempotency key. A row's record
-- is that of its key, and print is the fingerprint of its request. A row with neither may be a retry (retries.go).
--
-- Returns what each.lua does. A row that the limit has not admitted has the line DENIED.

--#include each.lua record.lua
--#include limit.lua if LIMITED
--#settings LIMITED DENIED RECORD_LIFE
--#keys record?
--#fields print?

local admitted = rowCount
if LIMITED then
  admitted, lines[2] = admitRequests(rowCount)
end

return publishEach(function(n, i)
  if i > admitted then
    return DENIED
  end
  if n.record and redis.call('EXISTS', n.record) == 1 then
    local line, isReplay = readRecord(n.record, n.print)
    return line, isReplay and n.record, RECORD_LIFE
  end
  local result, online = announce(n, store(n, not (n.record or n.print)))
  if n.record then
    writeRecord(n.record, n.print, result, online, RECORD_LIFE)
  end
  return result .. ' ' .. online
end)
