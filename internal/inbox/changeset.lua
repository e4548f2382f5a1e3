-- Writes the zset of changes that inbox.lua describes, and the marks of what is gone.
--
-- Only the backend's calls make the zset grow, and its user may never come back. So whatever adds a member
-- also forgets the old ones of that sort.

--#include inbox.lua
--#settings GONE CHANGED REMOVER WIDTH

-- Makes the zset outlast the log.
local function keepChanges(box)
  redis.call('PEXPIRE', box.changes, lifeOf(box))
end

local function put(box, sort, at, member)
  redis.call('ZADD', box.changes, digits(sort * WIDTH + at), member)
  keepChanges(box)
end

-- Forgets the members of a sort whose notifications the log has trimmed.
local function forgetTrimmed(box, sort)
  local first = redis.pcall('XRANGE', box.log, '-', '+', 'COUNT', '1')[1]
  if first then
    redis.pcall('ZREMRANGEBYSCORE', box.changes, span(sort, 0, idOf(first) - 1))
  end
end

-- Records that a notification was removed or updated, for clients that come back. The last 1,000 are
-- kept. kind is 'u' for an update, 'c' for a removal. Further scores and members may follow. The zset may
-- be new, so the caller must see to keepChanges. time is from nextChange.
local function recordChange(box, time, id, kind, ...)
  redis.call('ZADD', box.changes, digits(CHANGED * WIDTH + time), kind .. digits(id), ...)
  if box.seq > 500 then -- a notification has two such members at most
    local from, upTo = span(CHANGED, 0)
    if redis.call('ZCOUNT', box.changes, from, upTo) > 1000 then
      local oldest = redis.call('ZRANGEBYSCORE', box.changes, from, upTo, 'WITHSCORES', 'LIMIT', '0', '1')
      redis.call('ZREM', box.changes, oldest[1])
      redis.call('ZREMRANGEBYSCORE', box.changes, span(REMOVER, 0, oldest[2] - CHANGED * WIDTH))
    end
  end
  storeChange(box)
end

-- Marks notifications that are no longer there. At the read position or before it, no mark is needed.
local function markGone(box, ids)
  local marks = {}
  for i = 1, #ids do
    marks[ids[i]] = ids[i] > box.read and GONE
  end
  setMarks(box, marks, 0)
end
