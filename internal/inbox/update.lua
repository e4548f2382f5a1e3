-- Replaces the message of a notification, and tells the user's devices.
--
-- A group is a series of notifications ("events") that the inbox shows as one item. The item shows only the newest
-- event, so devices are not told about an edit of an earlier event.
--
-- One call can make several edits. Each has its own row of arguments (reviseeach.lua), which includes these fields:
--
--   id       the ID of the notification, or of a group's event
--   message  the new message, as JSON
--   isCopy   `id` is the ID of the user's copy of a broadcast. The edit then applies to that copy, even if the inbox
--            item with this ID has come to show another event of its group.
--
-- A row's reply is {'1', the revision number, the notification's `emailId` if it has one}, or {'0'} if there is no such
-- notification. For an earlier event of a group, the revision number is that of the group's item. The reply {'room',
-- bytes} means that the caller must reserve buffer space and retry (askForRoom in reviseeach.lua).

--#include reviseeach.lua edits.lua frame.lua revise.lua regroup.lua
--#fields id:number message isCopy:bool

local function update(box, op)
  local id, message = op.id, op.message
  local frame = frameOf(box, id)
  -- The ID may belong to an earlier event of a group. Such an event must be editable too, because emails list it, and
  -- because the group's inbox item shows it again if the later events are recalled.
  if not frame or (op.isCopy and mayBeGroup(frame) and isEdited(box, id)) then
    local group = findGroup(box, id)
    if not group then
      return { '0' }
    elseif group.at < #group.events then
      if group.events[group.at].withdrawn then
        return { '0' }
      end
      rewriteEvent(box, group, message)
      return { '1', digits(fieldsOf(group.events[#group.events].frame).rev or 1), fieldsOf(group.events[group.at].frame).emailId }
    end
    frame = group.events[group.at].frame
  end
  local fields, envelope = fieldsOf(frame)
  local needsRoom = askForRoom(op, #envelope)
  if needsRoom then
    return needsRoom
  end
  revise(box, fields, string.sub(envelope, #headOf(fields) + 1) .. MESSAGE .. message .. '}')
  return { '1', digits(fields.rev), fields.emailId }
end

return reviseEach(update)
