-- Returns 1 if a user has a grant for the resource. Without a user, it returns 1 if anybody has one, or if the resource
-- has an update. Otherwise it returns 0.
--#include resource.lua

local _, members = usersFrom(3)

if members[1] then
  local _, scores = scoresOf(members)
  return scores[1] > 2 * now and 1 or 0
end

-- The upper bound leaves out the epoch, whose score is in µs.
local hasGrants = redis.call('ZCOUNT', grantsKey, int(2 * now), int(3 * now)) > 0

return hasGrants and 1 or redis.call('EXISTS', updateKey)
