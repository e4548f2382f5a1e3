--#include start.lua
--#settings CLUSTERED

-- Plans the fallback of a notification that was just stored as id. Returns Redis's error, if any.
--
-- On a single server, how is notify.Fallback's code. The last two keys of the notification are those of
-- the queue (internal/delayed): the list of all fallbacks with the same delay, and the due zset.
--
-- On a Redis Cluster the queue is in another slot, so the fallback is already in it, under a reference
-- (fallback.go). how is that reference, and the user's state records which id it means.
local function plan(k, user, how, id)
  local reply
  if CLUSTERED then
    reply = redis.pcall('HSET', KEYS[k + 1], how, id)
  else
    local list, due = KEYS[k - firstLog + keysEach - 1], KEYS[k - firstLog + keysEach]
    local entry = ts .. ' ' .. user .. ' ' .. how
    if id ~= ts then
      entry = entry .. ' +' .. string.format('%d', id - ts)
    end
    reply = redis.pcall('RPUSH', list, entry)
    if reply == 1 then
      local delay = string.match(how, '^%d+')
      reply = redis.pcall('ZADD', due, string.format('%.0f', ts + delay * 1000), delay)
    end
  end
  return type(reply) == 'table' and reply.err or nil
end
