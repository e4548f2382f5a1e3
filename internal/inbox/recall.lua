-- Removes a notification, and tells the user's devices.
--
-- KEYS  as openInbox has them
-- ARGV  1 to 3 as in change.lua
--       4 id
-- Returns {'1'}, or {'0'} if there is no such notification.

--#include change.lua inbox.lua changeset.lua tidy.lua remove.lua
--#settings GROUP

local id = tonumber(ARGV[4])

local box = openInbox(1, user, sharded)
tidy(box)
local entry = entryOf(box, id)
if not entry then
  return { '0' }
end
local unread, unseen = remove(box, id, entry)
redis.call('ZREMRANGEBYSCORE', box.changes, span(GROUP, id, id))
keepChanges(box)
tell(box, '{"type":"recall","id":' .. digits(id) .. tail(box.last, unread, unseen))
return { '1' }
