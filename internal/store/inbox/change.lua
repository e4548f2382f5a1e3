-- Begins the scripts that change one inbox. Their one row is op (deadline.lua), and box is its inbox.
--
--   sharded  the change may be announced on the user's sharded channel

--#include inbox.lua deadline.lua
--#fields user sharded:bool

local box = openInbox(op, op.sharded)
