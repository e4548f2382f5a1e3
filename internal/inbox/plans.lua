-- The fallbacks of a group. Several may be pending at once, and these members see to it that each channel sends
-- one message for them. They have the sort PLANS, and the id of the group's first item, its origin, in the score.
-- Each begins with the version of its format:
--
--   '1o<id>'  the event planned a fallback, which a later event's has overtaken before it was due
--   '1d<id>'  likewise, but it was due by then. Its message may still be waiting
--   '1w<origin> <channel> <planner> <code>'     that event's message waits for its turn, or in quiet hours
--   '1l<origin> <channel> <holder> <Unix ms>'   a message is being sent, until then at the latest
--   '1s<origin> <channel> <planner> <item>'     the last message was about that item. A digest's planner is 0
--   '1b<origin> <channel> <holder>'             the entry that has sent the last message, if that had to wait
--   '1f<id> …'  the trace of an event that the group only counts (traces.lua)
--   '1r<id>'  the event was a broadcast's copy, and is recalled (forgotten.lua)
--
-- The last planner is in the group's member 'f' (broker/group.lua). Release 0.4.0 stored only that one.

--#include inbox.lua
--#settings PLANS

local function plansOf(box, origin) return redis.call('ZRANGEBYSCORE', box.changes, span(PLANS, origin, origin)) end

-- Returns the members of a group's earlier planners, oldest first.
local function earlierPlanners(box, origin)
  local planners = {}
  for _, member in ipairs(plansOf(box, origin)) do
    if string.find(member, '^1[od]') then
      planners[#planners + 1] = member
    end
  end
  table.sort(planners, function(a, b) return string.sub(a, 3) + 0 < string.sub(b, 3) + 0 end)
  return planners
end

-- Forgets the plans of a group, given its member 'o'.
local function forgetPlans(box, member)
  local origin = string.sub(member, 2) + 0
  redis.call('ZREMRANGEBYSCORE', box.changes, span(PLANS, origin, origin))
end
