-- Adds a resource to a user's reverse list, the key things. This is the first step of Store.Add.
--
--   thing  the resource's resources.Name
--   time   when the notification is published, in Unix ms, or '' for now
--
-- Returns the score for the second step, join.lua.

--#include lists.lua
--#keys things
--#fields thing time

local op = rowAt(1)
local score = scoreFor(op.time ~= '' and op.time + 0 or now)
-- broker/thing.lua skips both steps if it finds its own score here. The second step may still fail, so store a score
-- that differs by one.
noteThing(op.things, op.thing, score + 1)
return string.format('%d', score)
