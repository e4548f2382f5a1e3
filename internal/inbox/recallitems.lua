-- Removes several whole items from an inbox, and tells the user's devices. It gives the same result as running
-- recall.lua for each item in turn, but tidies and counts the inbox once, and writes its marks once.
--
--   ids  the items' IDs, separated by spaces; none may appear twice
--
-- A row's reply has a value for each ID: the item's stored JSON without the message, or '' if the inbox has no such
-- item. That includes email-only notifications and the earlier events of groups, which only recall.lua removes.
-- withBadge (badge.lua) may insert a marker before the values.

--#include reviseeach.lua remove.lua earlier.lua badge.lua
--#settings REMOVER WIDTH ITEM_KEYS
--#fields ids

-- Removes the items' entries, edits and marks. Deleting comes first, because a full Redis accepts a deletion, and then
-- all further writes of the script.
local function delete(box, items)
  local ids, texts, entries = {}, {}, {}
  for i, item in ipairs(items) do
    ids[i], texts[i], entries[i] = item.id, digits(item.id), item.entry[1]
  end
  redis.call('XDEL', box.log, unpack(entries))

  for _, item in ipairs(items) do
    local upTo, hole = holeOf(box, item.id, item.entry, true)
    local time = nextChange(box)
    recordChange(box, time, item.id, 'c', upTo, hole, digits(REMOVER * WIDTH + time), 'b' .. digits(item.id) .. ' 0')
    if mayBeGroup(item.head) then
      forgetGroups(box, item.id, item.id)
    end
  end
  keepChanges(box)

  markGone(box, ids)
  saveMarks(box)
  for suffix, command in string.gmatch(ITEM_KEYS, '(%S+) (%u+)') do
    redis.pcall(command, string.sub(box.log, 1, -#'log' - 1) .. suffix, unpack(texts))
  end
end

return reviseEach(function(box, op)
  local texts, items, reply = {}, {}, {}
  for text in string.gmatch(op.ids, '%d+') do
    texts[#texts + 1] = text
  end

  tidy(box)
  local unread, unseen = counts(box)
  local edits = redis.call('HMGET', box.edits, unpack(texts))

  for i, text in ipairs(texts) do
    local id = text + 0
    local entry = entryOf(box, id)
    reply[i] = ''

    if entry and hasBell(entry) then
      unread, unseen = countWithout(box, id, entry, markOf(box, id), unread, unseen)
      reply[i] = withoutMessage(edits[i] or entry[2][FRAME])
      items[#items + 1] = { id = id, entry = entry, head = reply[i], counts = tail(box.last, unread, unseen) }
    end
  end
  if not items[1] then
    return reply
  end

  delete(box, items)
  for _, item in ipairs(items) do
    tell(box, '{"type":"recall","id":' .. digits(item.id) .. item.counts)
  end
  return withBadge(box, unread, reply)
end)
