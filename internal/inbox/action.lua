-- Records the action that a user has taken on a notification, and marks it as read. The action is the last
-- of the frame's details in a new revision, so updates keep it, also those of release 0.2.0.
--
-- KEYS  as openInbox has them; then reads (see keys.go), and if the backend wants events the key that
--       queueItem gets
-- ARGV  1 to 3 as in change.lua
--       4 id
--       5 the revision in which the caller has found this action offered, and none taken
--       6 the action, a JSON string
--       7 device
--       8 the beginning of the event about the action, or ''
--       9 the beginning of the event to store if the notification was unread, or ''
-- Returns {} if there is no such notification, and {frame} if it has another revision. Otherwise the values
-- of stateOf, how many values queueItem has returned for the first event, and those for both events.

--#include change.lua inbox.lua frame.lua revise.lua marking.lua event.lua

local reads, outbox = KEYS[8], KEYS[9]
local id, revision, action, device, actionEvent, readEvent = ARGV[4], tonumber(ARGV[5]), ARGV[6], ARGV[7], ARGV[8], ARGV[9]

local box = openInbox(1, user, sharded)
box.reads = reads
local frame = frameOf(box, tonumber(id))
if not frame then
  return {}
end
local fields, envelope = fieldsOf(frame)
if (fields.rev or 1) ~= revision then
  return { frame }
end

-- The first write, which a full Redis rejects. It then accepts the rest.
local taken = '"action":' .. action
frame = revise(box, fields, string.sub(envelope, #headOf(fields) + 1) .. ',' .. taken .. string.sub(frame, #envelope + 1))
local _, unread, unseen, read = markAll(box, id, device, readEvent, SET, NEITHER)

local answer = stateOf(box, unread, unseen, true)
local countAt = #answer + 1
answer[countAt] = '0'
if actionEvent ~= '' then
  queueEvent(answer, outbox, actionEvent, '"id":' .. id .. ',' .. taken .. ',"notification":' .. frame)
  answer[countAt] = digits(#answer - countAt)
end
if read then
  queueEvent(answer, outbox, readEvent, read)
end
return answer
