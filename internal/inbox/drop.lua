-- Trims email-only notifications from a user's log, the Redis stream of their notifications. trim.lua does the same for
-- notifications that are shown in the inbox.
--
--   ids  the IDs to remove, in ascending order
--
-- Returns 0.

--#include unlist.lua
--#fields ids

local op = rowAt(1)
local box, ids = openInbox(op), {}
for id in string.gmatch(op.ids, '%d+') do
  ids[#ids + 1] = id + 0
end

loadMarks(box)
unlist(box, ids)
pcall(tidy, box)
return 0
