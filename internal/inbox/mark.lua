-- Marks notifications as read or unread, archived or not.
--
-- KEYS and ARGV are as in changeeach.lua. The choices are read and archived; neither leaves it as it is.
-- Notifications that are gone are left out.

--#include changeeach.lua marking.lua readone.lua

return changeEach(function(box, ids, device, event, onlyCounts, asRead, asArchived)
  local only = onlyCounts and asRead == YES and asArchived == NEITHER and tonumber(ids)
  if only then
    local unread, unseen = readOne(box, only, device)
    if unread then
      return true, unread, unseen
    end
  end
  return markAll(box, ids, device, event, asRead, asArchived)
end)
