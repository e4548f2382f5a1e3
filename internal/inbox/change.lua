-- The common beginning of several scripts that change one user's inbox. It defines `box`, which is that inbox. Such a
-- script gets its arguments in the table `op` (deadline.lua), which includes these fields:
--
--   user     the user's ID
--   sharded  whether the change may be announced on the user's sharded pub/sub channel

--#include inbox.lua deadline.lua
--#fields user sharded:bool

local box = openInbox(op, op.sharded)
