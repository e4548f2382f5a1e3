-- What tidy.lua does if notifications have expired.

--#include changeset.lua redisx/chunks.lua
--#settings REPORT_EXPIRED EXPIRED WIDTH

-- Returns whether the backend must be told that a notification has expired.
local function isReported(box, id)
  local entry = REPORT_EXPIRED and redis.call('XRANGE', box.log, digits(id), digits(id))[1]
  if not entry or not hasBell(entry) then
    return false
  end
  local read, archived = standing(box, id, markOf(box, id))
  return not read and not archived
end

-- Marks what has expired as gone. Returns a function to call once the marks are saved.
local function markExpired(box)
  local expired, reported, ids = redis.call('ZRANGEBYSCORE', box.expiring, '-inf', digits(now)), {}, {}
  for i, id in ipairs(expired) do
    ids[i] = id + 0
    reported[i] = isReported(box, ids[i])
  end
  markGone(box, ids)
  return function()
    redis.pcall('ZREMRANGEBYSCORE', box.expiring, '-inf', digits(now))

    local members = {}
    for i, id in ipairs(expired) do
      if reported[i] then
        members[#members + 1] = digits(EXPIRED * WIDTH + ids[i])
        members[#members + 1] = 'x' .. id
      end
    end
    if members[1] then
      pcall(callInChunks, 'ZADD', box.changes, members)
      pcall(keepChanges, box)
    end
  end
end
