-- What change.lua does, for the recalls and updates of many inboxes in one run (batch.lua).

--#include batch.lua inbox.lua edits.lua
--#settings LATE
--#fields user deadline:number sharded:bool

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
