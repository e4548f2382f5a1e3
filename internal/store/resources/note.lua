-- Adds a resource to the sorted set `things`, which lists the resources that one user may have notifications about. An
-- erasure reads that set to find the resources' own lists that contain the user. This is the first step of Store.Add.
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
-- The publish script (broker/thing.lua) skips both steps if the set `things` already has exactly the score that it
-- would write. Our second step may still fail, so add one to the score, which keeps the publish script from skipping.
noteThing(op.things, op.thing, score + 1)
return string.format('%d', score)
