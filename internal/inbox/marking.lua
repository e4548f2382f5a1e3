-- Changes the marks of an inbox, for a request or an action.

--#include inbox.lua tidy.lua readsteps.lua
--#include eventthings.lua if REPORT_READ
--#defer uncount sources.lua
--#settings SHOWN LIFETIME UNMARKED GONE READ UNREAD ARCHIVED ARCHIVED_READ ARCHIVED_UNREAD STEP_BYTES REPORT_READ

local function wanted(asked, is)
  if not asked then
    return is
  end
  return asked == 'true'
end

-- Returns the mark of a notification.
local function markFor(read, archived, byPosition)
  if read == byPosition then
    return archived and ARCHIVED or UNMARKED
  elseif archived then
    return read and ARCHIVED_READ or ARCHIVED_UNREAD
  end
  return read and READ or UNREAD
end

-- Tidies an inbox, marks the notifications that are not gone, and tells the user's devices. change has the
-- fields of mark.lua. reported and the results are those of change in changeeach.lua.
local function markAll(box, change, reported)
  local told, marks, steps, news = {}, {}, '', nil
  tidy(box)
  for text in string.gmatch(change.ids, '%d+') do
    local id = text + 0
    local mark = markOf(box, id)
    local stored = (box.first and id >= box.oldest) or (SHOWN ~= LIFETIME and entryOf(box, id))
    if not marks[id] and mark ~= GONE and stored then
      local wasRead, wasArchived = standing(box, id, mark)
      local read, archived = wanted(change.read, wasRead), wanted(change.archived, wasArchived)
      -- A mark proves that the notification exists, which saves loading its message.
      local found = (read ~= wasRead or archived ~= wasArchived) and (mark or exists(box, id))
      if found then
        marks[id] = markFor(read, archived, id <= box.read)
        if not read and not archived then
          box.sources = false
        elseif box.sources and not wasRead and not wasArchived then
          uncount(box, id, type(found) == 'table' and found)
        end
        if read ~= wasRead and #steps < STEP_BYTES then
          steps = steps .. step(read and id - 1 or id, id, now)
        end
        if reported and read and not wasRead then
          news = news and news .. ',' .. text or text
        end
        told[#told + 1] = '{"type":"state","id":' .. text .. (read and ',"read":true' or ',"read":false')
          .. (archived and ',"archived":true' or ',"archived":false')
      end
    end
  end
  if #told == 0 then
    return false, counts(box)
  end
  changeMarks(box, marks)
  if steps ~= '' then
    addSteps(box, change.device, steps)
  end
  local unread, unseen = counts(box)
  local ending = tail(box.last, unread, unseen)
  for i = 1, #told do
    tell(box, told[i] .. ending)
  end
  if REPORT_READ and news then
    news = idsAndThings(box, news)
  end
  return true, unread, unseen, news
end
