--#include changeeach.lua marking.lua

-- Carries out any row of mark.lua, and returns its reply.
local function markInbox(op)
  return changeInbox(op, markAll)
end
