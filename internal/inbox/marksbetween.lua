-- Returns the records of each of the four lists of marks whose ids are from the id from up to upTo.

--#include flags.lua
--#keys flags
--#fields from:number upTo:number

local op = rowAt(1)
local lists, reply = readLists(op.flags), {}
for i = 1, 4 do
  local first = countBefore(lists, i, op.from)
  reply[i] = recordsOf(lists, i, first, countBefore(lists, i, op.upTo + 1, first))
end
return reply
