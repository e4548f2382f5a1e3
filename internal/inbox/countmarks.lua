--#include flags.lua

-- Returns the numbers of unread and of unseen notifications for summary.lua. `marks` is a beginning of the string at
-- the key. The first of the `unread` entries has the ID `firstUnread`, and the same goes for the unseen ones.
local function countMarks(key, marks, read, oldest, unread, firstUnread, unseen, firstUnseen)
  local lists = readLists(key, string.sub(marks, 1, 524))
  unread = countUnmarked(lists, unread, firstUnread) + countUnreadAgain(lists, read, oldest)
  return unread, countUnmarked(lists, unseen, firstUnseen)
end
