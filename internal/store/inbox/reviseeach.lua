-- The common part of recall.lua and update.lua. It does what change.lua does, but for many inboxes in one run
-- (batch.lua). Each row has these fields:
--
--   user      the user's ID, escaped with redisx.Escape
--   deadline  Redis's time in ms after which the change must not be applied
--   sharded   whether the change may be announced on the user's sharded pub/sub channel
--   room      the bytes that the caller has reserved for announcing a stored frame (see askForRoom), or 0

--#include batch.lua inbox.lua edits.lua
--#settings LATE
--#fields user deadline:number sharded:bool room:number

local LARGE_ANNOUNCEMENT = 1024

-- A change that would announce a large stored frame must wait until the caller has reserved room for it in the
-- subscriptions' buffers (pubsub/burst.go). Returns the reply that asks for that room, {'room', bytes}, or nil if the
-- change may go on.
local function askForRoom(op, bytes)
  if op.room == 0 and bytes >= LARGE_ANNOUNCEMENT then
    return { 'room', digits(bytes) }
  end
end

-- Calls `change(box, op)` for each row, unless the row's deadline has passed. In that case, the row's reply is LATE and
-- the current time. `change` returns the values of the row's reply, which must not contain a tab or a line feed.
local function reviseEach(change)
  return runEach(function(op)
    if now > op.deadline then
      return LATE .. '\n' .. digits(now)
    end
    return table.concat(change(openInbox(op, op.sharded), op), '\n')
  end)
end

-- Returns false if `frame` certainly does not belong to a group. A result of true can be wrong, because the message
-- inside the frame may contain the same text.
local function mayBeGroup(frame)
  return string.find(frame, '"group":{', 1, true) ~= nil
end

local function isEdited(box, id)
  return redis.call('HEXISTS', box.edits, digits(id)) == 1
end
