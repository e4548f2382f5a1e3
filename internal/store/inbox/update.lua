-- Replaces the message of a notification. It tells the user's devices, unless the message belongs to an earlier event
-- of a group, which they do not show. Each row is one user's edit.
--
--   id       the ID of the notification, or of a group's event
--   message  the new message, as JSON
--   isCopy   as in recall.lua
--
-- A row's reply is {'1', the revision, the `emailId` if there is one}, or {'0'} if there is no such notification. If
-- `id` is an earlier event of a group, which the group's inbox item does not show, the reply has the item's revision.
-- The reply can also be the one that askForRoom in reviseeach.lua returns.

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
