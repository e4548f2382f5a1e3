-- Returns what describe does of the notification with this id.

--#include describe.lua
--#fields id:number

local op = rowAt(1)
return describe(op, op.id)
