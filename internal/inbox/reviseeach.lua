-- The common part of recall.lua, recallitems.lua and update.lua. One call of those scripts can change many inboxes
-- (batch.lua). Each change has its own row of arguments, which includes these fields:
--
--   user      the user's ID, escaped with redisx.Escape
--   deadline  Redis's time in ms after which the change must not be applied
--   sharded   whether the change may be announced on the user's sharded pub/sub channel
--   room      how many bytes of buffer space the caller has reserved for this change (see askForRoom), or 0

--#include batch.lua inbox.lua edits.lua
--#settings LATE
--#fields user deadline:number sharded:bool room:number

local LARGE_ANNOUNCEMENT = 1024

-- A change may publish a notification's stored JSON to the nodes that the user is connected to. If that JSON is large,
-- the caller must first reserve room for it in Redis's output buffers for those nodes (pubsub/burst.go). `bytes` is the
-- size of the JSON. Returns the reply that asks the caller to reserve room, {'room', bytes}, or nil if the change may
-- go on.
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

-- Returns false if `frame`, a notification's stored JSON, certainly does not belong to a group of notifications. A
-- result of true can be wrong, because the app's message inside the frame may contain the text that is searched for.
local function mayBeGroup(frame)
  return string.find(frame, '"group":{', 1, true) ~= nil
end

-- Returns a notification's stored JSON without the message, in a form that may be a value of a row's reply.
local function withoutMessage(frame)
  local head = string.sub(frame, 1, (string.find(frame, ',"message":', 1, true) or 1) - 1)
  return string.gsub(head, '[\t\n]', ' ') .. '}'
end

local function isEdited(box, id)
  return redis.call('HEXISTS', box.edits, digits(id)) == 1
end
