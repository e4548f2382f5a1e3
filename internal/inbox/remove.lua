-- Removes notifications from a log, for a recall or a collapse.

--#include inbox.lua edits.lua changeset.lua tidy.lua
--#defer uncount sources.lua
--#settings SHOWN HOLE REMOVER WIDTH HAS_OTHER_ITEMS OTHER_ITEM_KEYS

-- Returns the score and the member of the hole that an entry leaves. Holes that meet become one. tidied says that
-- those among what the log has trimmed are forgotten already.
local function holeOf(box, id, entry, tidied)
  local before, upTo, member = prevOf(entry), digits(HOLE * WIDTH + id), nil
  if box.changed == 0 then -- every removal sets it
    return upTo, '-' .. digits(before)
  end
  local near = box.changed < before and {} -- it is at least the id of whatever was removed
    or redis.call('ZRANGEBYSCORE', box.changes, digits(HOLE * WIDTH + before), digits((HOLE + 1) * WIDTH - 1), 'LIMIT', '0', '2')
  for i = 1, #near do
    local after = -near[i] -- the member is '-' and that id
    if after < before then
      member = near[i]
    elseif after == id then
      upTo = redis.call('ZSCORE', box.changes, near[i])
      redis.call('ZREM', box.changes, near[i])
    end
  end
  if not member and not tidied then
    forgetHoles(box)
  end
  return upTo, member or '-' .. digits(before)
end

-- Takes a notification that is about to be removed out of the counts, and returns the new unread and unseen counts.
local function countWithout(box, id, entry, mark, unread, unseen)
  local read, archived = standing(box, id, mark)
  if read or archived or id <= now - SHOWN then
    return unread, unseen
  end

  if box.sources then
    uncount(box, id, entry)
  end
  return unread - 1, id > box.read and id > box.seen and unseen - 1 or unseen
end

-- Removes a notification, whose entry is as entryOf returns it. Call tidy before, and see to keepChanges.
-- by is the id of the one that replaces it, 0 for a recall. box.unedited may say that it has no edit.
-- Returns the numbers of unread and of unseen notifications that are left. They are derived from the counts
-- before, which saves surveying the log again; so the box cannot count afterwards.
local function remove(box, id, entry, by)
  local mark = markOf(box, id)
  local unread, unseen = countWithout(box, id, entry, mark, counts(box))
  -- The first write, because a full Redis accepts a deletion, and then all further writes of the script.
  redis.call('XDEL', box.log, entry[1])
  local upTo, hole = holeOf(box, id, entry, by == 0) -- a collapse tidies only the marks
  local time = nextChange(box)
  if by == time then
    recordChange(box, time, id, 'c', upTo, hole)
  else
    recordChange(box, time, id, 'c', upTo, hole, digits(REMOVER * WIDTH + time), 'b' .. digits(id) .. ' ' .. digits(by))
  end
  if mark or entry ~= box.head then -- the oldest entry leaves no gap in the numbers
    markGone(box, { id })
  end
  saveMarks(box)
  if (entry[2][ENDS] or '0') ~= '0' then -- while the slot migrates, Redis rejects these if the run has emptied the key before
    redis.pcall('ZREM', box.expiring, digits(id))
  end
  if not box.unedited then
    redis.pcall('HDEL', box.edits, digits(id))
  end
  if HAS_OTHER_ITEMS then
    for suffix, command in string.gmatch(OTHER_ITEM_KEYS, '(%S+) (%u+)') do
      redis.pcall(command, string.sub(box.log, 1, -#'log' - 1) .. suffix, digits(id))
    end
  end
  return unread, unseen
end
