-- Keeps an inbox's marks in step with its log.

--#include inbox.lua expired.lua rebuild.lua
--#settings HOLE SHOWN

-- Sets box.head, the oldest entry of the log; box.first, the oldest one that is shown, and its id
-- box.oldest; and box.length.
local function survey(box)
  local head = redis.call('XRANGE', box.log, '-', '+', 'COUNT', '1')[1]
  local id = head and idOf(head)
  box.head, box.first, box.oldest, box.length = head, head, id, head and redis.call('XLEN', box.log) or 0
  if head and id <= now - SHOWN then
    box.first = redis.call('XRANGE', box.log, digits(now - SHOWN + 1), '+', 'COUNT', '1')[1]
    box.oldest = box.first and idOf(box.first)
  end
end

-- Forgets the holes among what the log has trimmed. One may be right before the oldest entry.
local function forgetHoles(box)
  redis.pcall('ZREMRANGEBYSCORE', box.changes, span(HOLE, 0, prevOf(box.head) - 1))
end

-- Marks what has expired as gone, and forgets what the log has trimmed. If Redis takes no writes, that
-- holds for this inbox, and the next call does it again. It surveys the log, unless that was done. With
-- marksOnly it leaves the holes unchecked.
local function tidy(box, marksOnly)
  local lists, saved = loadMarks(box), nil
  if redis.call('ZCOUNT', box.expiring, '-inf', digits(now)) > 0 then
    saved = markExpired(box)
  end

  -- In the lists 1 and 4 trimming may wait until it is an eighth, so that the string is not written again
  -- for each notification.
  if not box.head then
    survey(box)
  end
  local head = box.head and (box.head == box.first and box.oldest or idOf(box.head)) or math.huge
  for i = 1, lists.used do
    local size = lists[i].size
    local old = size > 0 and countBefore(lists, i, head) or 0
    if old > 0 and (i == 2 or i == 3 or old >= size / 8) then
      lists[i], box.altered = { text = recordsOf(lists, i, old, size), size = size - old }, true
    end
  end
  local holes = not marksOnly and box.head and box.changed > 0 -- every removal sets changed
  if holes and box.head[2][NUMBER] ~= '1' then
    forgetHoles(box)
  end
  if box.altered and not pcall(saveMarks, box, true) then
    return
  elseif saved then
    saved()
  end

  -- Each removal leaves a gap in the numbers of the entries, for which counting needs a mark. The log is
  -- renumbered if there are more such gaps than entries, or if their records have been lost.
  local gaps = box.first and box.changed > 0 and box.seq - box.first[2][NUMBER] + 1 - box.length or 0
  if gaps > 0 and (gaps >= 256 and gaps >= box.length or box.read < box.oldest and lists[1].size < gaps
      or holes and redis.call('ZCOUNT', box.changes, span(HOLE, 0)) == 0) then
    local ok, rebuilt = pcall(rebuild, box)
    if ok and rebuilt then
      survey(box)
    end
  end
end

-- Returns whether a notification that is not marked as GONE is there. Call tidy before. The newest one
-- needs no lookup: its removal would have set changed, and tidy has marked it if it has expired. For any other
-- the result is its entry.
local function exists(box, id)
  if box.first and id == box.last and id > box.changed and id > box.read then
    return true
  end

  local entry = entryOf(box, id)
  return entry and hasBell(entry) and entry
end
