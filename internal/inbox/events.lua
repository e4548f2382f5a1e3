-- Reads a group and the events that it still stores. A group is a series of notifications ("events") that the inbox
-- shows as one item. A notification without a group is read as a group of one event.
--
--   id          the ID of the group's inbox item, of one of its stored events, or of its first event
--   withTraces  whether to include the traces of the events that the group only counts
--
-- Returns the reply of viewGroup in groupview.lua, or {} if there is no such group.

--#include groupview.lua
--#fields id:number withTraces:bool

local op = rowAt(1)
local reply = viewGroup(op, op.id)
if reply[1] then
  return reply
end

local member = earlierMember(op, op.id)
local item = itemOf(op, member and string.match(member, '%d+') or digits(op.id))
return item and viewGroup(op, item) or {}
