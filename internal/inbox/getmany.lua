-- Is get.lua for several notifications of one user. What the user's devices have done is read and returned only once.
--
--   ids  separated by spaces
--
-- Returns a list of lists. The first has the values of addDevices. Each further one is what describe returns for an ID.

--#include describe.lua
--#fields ids

local op = rowAt(1)
local box, reply = openInbox(op), { {} }
addDevices(op, reply[1])

for id in string.gmatch(op.ids, '%d+') do
  reply[#reply + 1] = describe(op, id + 0, box)
end
return reply
