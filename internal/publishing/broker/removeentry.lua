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
