-- Stores an event for the backend in the same step as the change that it reports.

--#keys outbox

local function loadQueueItem()
  --#insert QUEUE_ITEM
  return queueItem
end

-- Stores an event, whose data gets further fields. Appends to the reply what queueItem (Events.Lua) returns.
local function queueEvent(reply, op, event, fields)
  for _, value in ipairs(loadQueueItem()(op.outbox, event .. ',' .. fields .. '}}')) do
    reply[#reply + 1] = value
  end
end
