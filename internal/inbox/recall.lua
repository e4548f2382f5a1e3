-- Removes a notification, or one event of a group, and tells the user's devices if that changes what they show. A group
-- is a series of notifications ("events") that the inbox shows as one item. The item shows the newest event.
--
-- One call can make several recalls. Each has its own row of arguments (reviseeach.lua), which includes these fields:
--
--   id          The ID of the notification or event.
--   onlyEvent   Remove only this event, and keep the group's other events.
--   isCopy      `id` is the ID of the user's copy of a broadcast. The recall then applies to that copy, even if the
--               inbox item with this ID has come to show another event of its group.
--   wholeGroup  With `onlyEvent`: remove the item once it has no message left to show, even if the group still counts
--               events that it no longer stores.
--               Without `onlyEvent`: remove the group's item even if `id` is one of the group's earlier events.
--   message     For a copy of a broadcast, JSON that identifies the copy's group and actor (EventTrace in recall.go).
--               It begins with the copy's "sentAt".
--               If `onlyEvent` is set, a copy without this JSON is recalled as if `wholeGroup` were set too.
--   upTo        The ID of the first event of the event's group, or 0. It lets the recall reach an event of which the
--               group has only a trace (traces.lua).
--
-- A row's reply is one of the following. If an item is removed and the unread count is lower than the badge on the
-- user's phones, withBadge (badge.lua) inserts a marker at the start of the reply.
--
--   {'0'}                              There is no such notification.
--   {'1'}                              An event was removed. Or only its message was removed, and the group still
--                                      counts the event.
--   {'1', frame}                       An item was removed. `frame` is the item's stored JSON without the message.
--   {'1', item, newest, collapse key}  An event was removed, and none of the events remain that the group's last
--                                      fallback (such as an email) was about. `item` is the ID of the group's item,
--                                      and `newest` is the ID of the newest remaining event.
--   {'room', bytes}                    The caller must reserve buffer space and retry (askForRoom in reviseeach.lua).

--#include reviseeach.lua edits.lua changeset.lua tidy.lua unlist.lua earlier.lua regroup.lua forgotten.lua badge.lua
--#fields id:number onlyEvent:bool isCopy:bool wholeGroup:bool message upTo:number

-- Returns the size of the largest frame that a group could show without the event that is being recalled.
local function largestOtherFrame(group)
  local largest = 0
  for i, event in ipairs(group.events) do
    if i ~= group.at then
      largest = math.max(largest, #event.frame)
    end
  end
  return largest
end

-- Removes a whole item, which is a notification or a group.
local function recallItem(box, id, entry)
  -- An ID is a time, and every edit advances the time `box.changed`. If that time is earlier than the ID, the
  -- notification cannot have been edited, so skip the lookup. frameOf in edits.lua uses the same shortcut.
  local untouched = box.changed > 0 and box.changed < id
  local edit = not untouched and redis.call('HGET', box.edits, digits(id))
  local head = withoutMessage(edit or entry[2][FRAME])
  local reply = { '1', head }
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

  local group = findGroup(box, id) or findForgotten(box, op)
  if not group then
    return { '0' }
  elseif op.onlyEvent then
    local reply = askForRoom(op, largestOtherFrame(group))
      or recallEvent(box, group, op.wholeGroup or (op.isCopy and op.message == ''))
    if reply then
      return reply
    end
  elseif group.at < #group.events and not op.wholeGroup then
    -- A broadcast's recall that release 0.13.0 has begun. The event stays in the group's count,
    -- but its message is never shown again.
    local found = not group.events[group.at].withdrawn
    rewriteEvent(box, group, nil)
    return { found and '1' or '0' }
  end
  return recallItem(box, group.item, (entryOf(box, group.item)))
end

return reviseEach(recall)
