-- Adds a user or a broadcast to the list of those that may have a notification about a resource. This is the second
-- step of Store.Add, after note.lua. The keys `members` and `workspaces`, and the fields `workspace`, `member` and
-- `fraction`, are described at joinThing in lists.lua.
--
--   score  the result of note.lua, or '' for a broadcast, which skips that step
--   time   when the notification is published, in Unix ms, or '' for now; used only if `score` is ''
--
-- Returns 1.

--#include lists.lua
--#keys members workspaces
--#fields workspace member score time fraction

local op = rowAt(1)
local score = op.score ~= '' and op.score + 0 or scoreFor(op.time ~= '' and op.time + 0 or now)
joinThing(op.members, op.workspaces, op.workspace, op.member, score, op.fraction)
return 1
