-- Moves the read positions of several users to upTo, but never back, nor past the newest id. See
-- changeeach.lua. The first write of a change is the only one that can fail.

--#include changeeach.lua tidy.lua readsteps.lua
--#settings UNMARKED ARCHIVED REPORT_EXPIRED
--#fields device upTo:number

-- Adds the marks of a sort in list i that the read position passes on its way to an id.
local function addPassed(marks, box, i, sort, id)
  local lists = box.lists
  local from = countBefore(lists, i, box.read + 1)
  for n = from, countBefore(lists, i, id + 1, from) - 1 do
    local passed, found = recordAt(lists, i, n)
    if found == sort then
      marks[passed] = sort
    end
  end
end

-- Moves the read position, and forgets what was unread again up to there. Every notification with a record
-- that becomes read counts as changed, even if its mark stays the same. A frame from changes.lua that
-- calls it unread may reach a client after the read frame, and only changes are sent again.
local function readUpTo(box, id, device)
  local moved, marks, steps = id > box.read, {}, {}
  if moved then
    steps[1] = step(box.read, id, now)
    addPassed(marks, box, 1, ARCHIVED, id)
    addPassed(marks, box, 4, UNMARKED, id)
    box.read = id
    insist('HSET', box.state, 'read', digits(id), 'readAt', digits(now))
  end
  for i = 2, 3 do
    for n = 0, countBefore(box.lists, i, id + 1) - 1 do
      local again = recordAt(box.lists, i, n)
      marks[again], steps[#steps + 1] = i == 2 and UNMARKED or ARCHIVED, step(again - 1, again, now)
    end
  end
  if next(marks) then
    changeMarks(box, marks)
    moved = true
  end
  if moved then
    addSteps(box, device, table.concat(steps))
  end
  return moved
end

-- Returns whether reading up to an id moves the position and leaves nothing to count, so that the inbox need
-- not be tidied for the counts. What has expired unread must be found before, if that is reported.
local function readsAll(box, id)
  if REPORT_EXPIRED or id < box.last or box.read >= box.last then
    return false
  end
  loadMarks(box)
  return box.lists[2].size + box.lists[3].size == 0
end

return changeEach(function(box, op, reported)
  local upTo = math.min(op.upTo, box.last)
  local all = op.onlyCounts and readsAll(box, upTo)
  if not all then
    tidy(box)
  end
  local before, unread, unseen = reported and counts(box), 0, 0
  local moved = readUpTo(box, upTo, op.device)
  if not all then
    unread, unseen = counts(box)
  end
  if not moved then
    return false, unread, unseen
  end
  tell(box, '{"type":"read","upTo":' .. digits(upTo) .. tail(box.last, unread, unseen))
  return true, unread, unseen, reported and '"upTo":' .. digits(upTo) .. ',"count":' .. digits(before - unread)
end)
