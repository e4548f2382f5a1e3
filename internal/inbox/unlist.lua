-- Defines `unlist`, which removes email-only notifications (emailonly.go). It works in a full Redis.

--#include remove.lua
--#settings REACHED ITEM_KEYS

-- Removes the notifications with the given IDs, which must be in ascending order. The field `unlisted` of the user's
-- state records the highest removed ID.
--
-- For each notification, it writes a HOLE record (inbox.lua), so that clients are not told that they have missed one.
-- It writes no CHANGED record, which would tell clients to remove the notification, because they never received it.
local function unlist(box, ids)
  local gone, texts = {}, {}
  nextChange(box)

  for _, id in ipairs(ids) do
    local entry = redis.call('XRANGE', box.log, digits(id), digits(id))[1]
    if entry then
      redis.call('XDEL', box.log, entry[1])
      redis.call('ZADD', box.changes, holeOf(box, id, entry, true))
      redis.call('ZREMRANGEBYSCORE', box.changes, span(REACHED, id, id))
      gone[#gone + 1], texts[#texts + 1] = id, digits(id)
    end
  end
  if not gone[1] then
    return
  end

  local highest = math.max(gone[#gone], (redis.call('HGET', box.state, 'unlisted') or 0) + 0)
  redis.call('HSET', box.state, 'unlisted', digits(highest), 'changed', digits(box.changed))
  keepChanges(box)
  markGone(box, gone)
  saveMarks(box, true)

  for suffix, command in string.gmatch(ITEM_KEYS, '(%S+) (%u+)') do
    redis.pcall(command, string.sub(box.log, 1, -#'log' - 1) .. suffix, unpack(texts))
  end
end
