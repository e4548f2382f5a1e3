-- What change.lua does, for the recalls and updates of many inboxes in one run (batch.lua).

--#include batch.lua inbox.lua edits.lua
--#settings LATE
--#fields user deadline:number sharded:bool room:number

local LARGE_ANNOUNCEMENT = 1024

-- A change that would announce many stored bytes must not begin until its caller has reserved room for them. Returns
-- the reply that asks for that room, {'room', bytes}, or nil if the change may go on.
local function askForRoom(op, bytes)
  if op.room == 0 and bytes >= LARGE_ANNOUNCEMENT then
    return { 'room', digits(bytes) }
  end
end

-- Calls change(box, op) for each inbox. It returns the values of its reply, which must have no tab or line feed.
local function reviseEach(change)
  return runEach(function(op)
    if now > op.deadline then
      return LATE .. '\n' .. digits(now)
    end
    return table.concat(change(openInbox(op, op.sharded), op), '\n')
  end)
end

-- Returns false if a frame is certainly not that of a group.
local function mayBeGroup(frame)
  return string.find(frame, '"group":{', 1, true) ~= nil
end

local function isEdited(box, id)
  return redis.call('HEXISTS', box.edits, digits(id)) == 1
end
