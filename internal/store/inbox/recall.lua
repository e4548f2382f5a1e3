-- Removes a notification, or one event of a group, and tells the user's devices.
--
--   onlyEvent   leave the group's other events
--   isCopy      the id names a broadcast's copy, and not an item that shows another event by now
--   wholeGroup  if a later event has replaced the item, remove the new one. With onlyEvent: remove an item that is
--               left without a message, although it still counts forgotten events
--   message     with isCopy, the copy's trace (EventTrace in recall.go). Without one, its recall counts as wholeGroup
--
-- Returns {'1'}, or {'0'} if there is no such notification. If it removes an item, its frame without the
-- message follows. If a fallback has lost all of its events, it returns {'1', the item's id, that of the
-- newest event that is left, the collapse key}. badge.lua may put a value in front. It may also return the reply
-- of askForRoom.

--#include reviseeach.lua edits.lua changeset.lua tidy.lua unlist.lua earlier.lua regroup.lua forgotten.lua badge.lua
--#fields id:number onlyEvent:bool isCopy:bool wholeGroup:bool message

-- Returns the size of the largest frame that a group could show without the event that is recalled.
local function largestOtherFrame(group)
  local largest = 0
  for i, event in ipairs(group.events) do
    if i ~= group.at then
      largest = math.max(largest, #event.frame)
    end
  end
  return largest
end

local function recallItem(box, id, entry)
  local untouched = box.changed > 0 and box.changed < id -- as in frameOf
  local edit = not untouched and redis.call('HGET', box.edits, digits(id))
  local frame = edit or entry[2][FRAME]
  local head = string.sub(frame, 1, (string.find(frame, ',"message":', 1, true) or 1) - 1)
  local reply = { '1', string.gsub(head, '[\t\n]', ' ') .. '}' }
  box.unedited = not edit

  if not hasBell(entry) then
    unlist(box, { id })
    return reply
  end

  local unread, unseen = remove(box, id, entry, 0)
  if mayBeGroup(head) then
    forgetGroups(box, id, id)
  end
  keepChanges(box)

  tell(box, '{"type":"recall","id":' .. digits(id) .. tail(box.last, unread, unseen))
  return withBadge(box, unread, reply)
end

local function recall(box, op)
  local id = op.id
  tidy(box)

  local entry = entryOf(box, id)
  local ofEvent = not entry or (mayBeGroup(entry[2][FRAME]) and (op.onlyEvent or (op.isCopy and isEdited(box, id))))
  if not ofEvent then
    return recallItem(box, id, entry)
  end

  local group = findGroup(box, id) or (op.message ~= '' and findForgotten(box, id, op.message))
  if not group then
    return { '0' }
  elseif op.onlyEvent then
    local reply = askForRoom(op, largestOtherFrame(group))
      or recallEvent(box, group, op.wholeGroup or (op.isCopy and op.message == ''))
    if reply then
      return reply
    end
  elseif group.at < #group.events and not op.wholeGroup then -- it still counts, but is never shown again
    local found = not group.events[group.at].withdrawn
    rewriteEvent(box, group, nil)
    return { found and '1' or '0' }
  end
  return recallItem(box, group.item, (entryOf(box, group.item)))
end

return reviseEach(recall)
