-- Marks notifications as read or unread, archived or not. See changeeach.lua.
--
--   ids             separated by spaces; those that are gone are left out
--   read, archived  'true' or 'false', or nil to leave it as it is

--#include batch.lua readnewest.lua
--#defer markInbox markinbox.lua
--#fields device ids read? archived?

return runEach(function(op) return readNewest(op) or markInbox(op) end)
