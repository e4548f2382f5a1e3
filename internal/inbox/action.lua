-- Records the action that a user has taken on a notification, and marks it as read. The action is the last
-- of the frame's details in a new revision, so updates keep it, also those of release 0.2.0.
--
--   revision     in which the caller has found this action offered, and none taken
--   action       a JSON string
--   actionEvent  the beginning of the event about the action, or ''
--   readEvent    the beginning of the event to store if the notification was unread, or ''
--
-- Returns {} if there is no such notification, and {frame} if it has another revision. Otherwise the values
-- of stateOf, how many values queueItem has returned for the first event, and those for both events.
-- badge.lua may put a value in front.

--#include change.lua edits.lua frame.lua revise.lua marking.lua event.lua badge.lua
--#fields id revision:number action device actionEvent readEvent

local frame = frameOf(box, op.id + 0)
if not frame then
  return {}
end
local fields, envelope = fieldsOf(frame)
if (fields.rev or 1) ~= op.revision then
  return { frame }
end

-- The first write, which a full Redis rejects. It then accepts the rest.
local taken = '"action":' .. op.action
frame = revise(box, fields, string.sub(envelope, #headOf(fields) + 1) .. ',' .. taken .. string.sub(frame, #envelope + 1))
local _, unread, unseen, read = markAll(box, { ids = op.id, read = 'true', device = op.device }, op.readEvent ~= '')

local reply = stateOf(box, unread, unseen, true)
local countAt = #reply + 1
reply[countAt] = '0'
if op.actionEvent ~= '' then
  queueEvent(reply, op, op.actionEvent, '"id":' .. op.id .. ',' .. taken .. ',"notification":' .. frame)
  reply[countAt] = digits(#reply - countAt)
end
if read then
  queueEvent(reply, op, op.readEvent, read)
end
return withBadge(box, unread, reply)
