-- Takes back what append has written, when a later step fails.

--#include start.lua

-- Removes an entry that this call has appended after last, so that its id can be used by the
-- next one. Returns false if Redis refuses.
local function remove(log, id, last)
  if redis.pcall('XDEL', log, id .. '-0') ~= 1 then
    return false
  end
  if redis.pcall('XLEN', log) == 0 then
    redis.pcall('DEL', log)
  elseif redis.pcall('XSETID', log, last .. '-0').err then -- Redis 8 and Kvrocks do not lower the last id
    undone[log] = math.max(undone[log] or 0, id + 0)
  end
  return true
end

-- Reverts the user's last append, given what that has returned and its ttl. What MAXLEN has trimmed
-- for it stays trimmed.
local function undo(k, id, last, former, ttl)
  local log, state = KEYS[k], KEYS[k + 1]
  remove(log, id, last)
  if ttl ~= '0' then
    redis.pcall('ZREM', KEYS[k + 2], id)
  end
  if former[1] then
    redis.pcall('HSET', state, 'last', former[1], 'seq', former[2] or '0')
  else
    --#settings NO_RECORD
    redis.pcall('HDEL', state, 'last', 'seq', NO_RECORD)
  end
end
