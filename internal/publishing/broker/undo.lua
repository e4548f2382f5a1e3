-- Takes back what append.lua has appended, when a later step fails.

--#include removeentry.lua
--#settings NO_RECORD

-- Reverts the user's last append. What MAXLEN has trimmed for it stays trimmed.
local function undo(n, entry)
  removeEntry(n, entry)
  if n.ttl or n.noBell then
    redis.pcall('ZREM', n.expiring, entry.id)
  end
  if entry.seq > 1 then
    redis.pcall('HSET', n.state, 'last', entry.prev, 'seq', string.format('%d', entry.seq - 1))
  else
    redis.pcall('HDEL', n.state, 'last', 'seq', NO_RECORD)
  end
end
