-- Takes back what append.lua has appended, when a later step fails.

--#settings NO_RECORD

-- Removes an entry that this call has appended. Returns false if Redis rejects that.
--
-- Its id is not used again: a fallback may still name it, and XADD would reject it. The state's field undone
-- keeps the highest such id.
local function removeEntry(n, entry)
  if redis.pcall('XDEL', n.log, entry.id .. '-0') ~= 1 then
    return false
  end
  local undone = redis.pcall('HGET', n.state, 'undone')
  if type(undone) ~= 'string' or undone + 0 < entry.id + 0 then
    redis.pcall('HSET', n.state, 'undone', entry.id)
  end
  if redis.pcall('XLEN', n.log) == 0 then
    redis.pcall('DEL', n.log)
  end
  return true
end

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
