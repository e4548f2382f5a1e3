-- Part of the publish script. It queues the second to fourth steps of a notification's fallback. fallback.lua queues
-- the first step. A later step's keys and field are named like those of the first, with the step's number appended, as
-- in `fallbackList2`.

--#include fallback.lua
--#keys fallbackList2? fallbackDue2? fallbackList3? fallbackDue3? fallbackList4? fallbackDue4? if SINGLE_SERVER
--#fields fallback2? fallback3? fallback4?

local function planLaterSteps(n, entry)
  if n.fallback2 then
    planStep(n, entry, n.fallback2, n.fallbackList2, n.fallbackDue2)
  end
  if n.fallback3 then
    planStep(n, entry, n.fallback3, n.fallbackList3, n.fallbackDue3)
  end
  if n.fallback4 then
    planStep(n, entry, n.fallback4, n.fallbackList4, n.fallbackDue4)
  end
end
