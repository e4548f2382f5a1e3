-- Plans fallbacks (fallback.go).
--
-- On a single server the field fallback is notify.Fallback's code. The keys are those of the queue (internal/queue/delayed): the list
-- of all fallbacks with the same delay, and the zset of when the lists are due.
--
-- On a Redis Cluster the queue is in another slot, so the fallback is already in it, under a reference. The
-- field is that reference, and the user's state records which id it means.

--#include start.lua append.lua
--#defer undo undo.lua
--#settings CLUSTERED
--#keys fallbackList? fallbackDue? if SINGLE_SERVER
--#fields user fallback?

local function enqueue(n, id, code, list, due)
  local offset = id ~= ts and string.format(' +%d', id - ts) or ''
  local length = redis.pcall('RPUSH', list, ts .. ' ' .. n.user .. ' ' .. code .. offset)
  if length ~= 1 then
    return length
  end
  local seconds = string.match(code, '^%d+')
  return redis.pcall('ZADD', due, string.format('%.0f', ts + seconds * 1000), seconds)
end

-- Plans a step for a notification that was just appended. If Redis rejects that, it undoes the append.
local function planStep(n, entry, step, list, due)
  local reply = CLUSTERED and redis.pcall('HSET', n.state, step, entry.id) or enqueue(n, entry.id, step, list, due)
  if type(reply) == 'table' then
    undo(n, entry)
    error(reply.err, 0)
  end
end
