-- The common beginning of the scripts that change one user's inbox. It defines box, which is that inbox. The script's
-- only row is op (deadline.lua).
--
--   user     the user's ID
--   sharded  the change may be announced on the user's sharded pub/sub channel

--#include inbox.lua deadline.lua
--#fields user sharded:bool

local box = openInbox(op, op.sharded)
