-- Adds a resource to the sorted set `things`, which lists the resources that one user may have notifications about.
-- Each resource also has its own list of users, and erasing the user relies on `things` to find those lists. This is
-- the first step of Store.Add. The second step, join.lua, adds the user to the resource's list.
--
--   thing  the string that identifies the resource (Name in resources.go)
--   time   when the notification is published, in Unix ms, or '' for now
--
-- Returns the score for the second step, join.lua.

--#include lists.lua
--#keys things
--#fields thing time

local op = rowAt(1)
local score = scoreFor(op.time ~= '' and op.time + 0 or now)
-- The publish script (broker/thing.lua) assumes that both steps are done if `things` has the resource with exactly this
-- score. But join.lua has not run yet, and may fail. So store a score that is higher by one, which makes the publish
-- script do both steps itself.
noteThing(op.things, op.thing, score + 1)
return string.format('%d', score)
