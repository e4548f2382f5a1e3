-- A notification that was updated, or has an action, has its current frame in the hash edits (revise.lua).

--#include inbox.lua
--#keys edits

-- Returns the frame of a notification as clients get it now, when it expires, 0 for never, and hasBell.
-- Returns nil if it is gone.
local function frameOf(box, id)
  local entry, ends = entryOf(box, id)
  if entry then
    local untouched = box.changed > 0 and box.changed < id -- an update sets changed to the newest id at least
    return not untouched and redis.call('HGET', box.edits, digits(id)) or entry[2][FRAME], ends, hasBell(entry)
  end
end
