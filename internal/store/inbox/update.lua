-- Replaces the message of a notification, and tells the user's devices.
--
-- message is JSON, and isCopy is as in recall.lua. Returns {'1', revision, emailId if any}, or {'0'} if there is
-- no such notification. An event that its group's item does not show has the item's revision. It may also return the
-- reply of askForRoom.

--#include reviseeach.lua edits.lua frame.lua revise.lua regroup.lua
--#fields id:number message isCopy:bool

local function update(box, op)
  local id, message = op.id, op.message
  local frame = frameOf(box, id)
  -- It may be an event of a group, which e-mails list, and which is shown once the later ones are recalled.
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
