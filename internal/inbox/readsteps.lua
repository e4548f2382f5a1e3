-- Writes what a device has marked: the marks, and in Keys.Reads what it has marked as read or unread.

--#include inbox.lua steps.lua insertmark.lua
--#settings SLACK
--#keys reads

-- Returns whether a key that got the lifetime of lifeOf after the publish of an id needs no new one. The log's
-- expiry moves only with the first publish in each period of SLACK (broker/append.lua).
local function livesLongEnough(box, id)
  local last = box.last
  return id >= last - last % SLACK and id > box.horizon and id <= last
end

-- Adds steps of a device, the newest first.
local function addSteps(box, device, steps)
  local before = redis.call('HGET', box.reads, device)
  local renewed = before and livesLongEnough(box, string.match(before, '^%d+') + 0)
  putDevice(box.reads, device, newestSteps(steps .. (before or '')), not renewed and lifeOf(box))
end

-- Sets marks as setMarks does, and writes them as the inbox's next change.
local function changeMarks(box, marks)
  local list = box.lists[1]
  local newest = list.size > 0 and not box.altered and (list.high or recordAt(box.lists, 1, list.size - 1))
  local keepLife = newest and livesLongEnough(box, newest)
  local id, sort = next(marks)
  local time = nextChange(box)
  storeChange(box)

  if newest and list.size > 64 and not next(marks, id) and listOf(box, id, sort) == 1 and not markOf(box, id) then
    local records = list.size + box.lists[2].size + box.lists[3].size + box.lists[4].size
    local life = not keepLife and lifeOf(box)
    insertMark(box.flags, recordOf(id, sort, time), countBefore(box.lists, 1, id), list.size, records, life)
    box.lists = readLists(box.flags)
  else
    setMarks(box, marks, time)
    saveMarks(box, false, keepLife)
  end
end
