-- Grants users access to a resource, unless they are refused.
--
-- ARGV  3 deadline; 4 and 5 room and reserve, as in update.lua; 6 ttl in ms, or 0 to only check the room;
--       7 1 if the users are viewers, 0 if they are not, or '' to leave that as it is
-- Reply as of finish, followed by the positions of the refused users, from 0
--#include change.lua

local FULL = 2

local tooLate = late(ARGV[3])
if tooLate then
  return tooLate
end

local ttl, viewer = tonumber(ARGV[6]), tonumber(ARGV[7])
local ids, members = usersFrom(8)
local epoch, scores = scoresOf(members)

local grants, refused, changed, growth = {}, {}, {}, 0
for i, score in ipairs(scores) do
  local was = score > 2 * now and score % 2 or 0

  if score < -now then
    refused[#refused + 1] = i - 1
  else
    grants[#grants + 1] = int(2 * math.max(now + ttl, math.floor(score / 2)) + (viewer or was))
    grants[#grants + 1] = members[i]
  end

  if score == 0 then
    growth = growth + GRANT_BYTES
  elseif score > 2 * now and was ~= (viewer or was) then
    changed[#changed + 1] = ids[i]
  end
end

local isNew = epoch == 0 and redis.call('EXISTS', updateKey) == 0
if growth > 0 and growth > ARGV[4] - (isNew and ARGV[5] or 0) then
  return {FULL, 0, 0, 0, 0, 0}
end
if ttl == 0 then
  return {0, 0, 0, 0, 0, 0}
end

-- This write comes first, so that a full Redis rejects the script.
redis.call('ZADD', grantsKey, int(epoch == 0 and micros or epoch), EPOCH, unpack(grants))
removeEnded()

if #changed > 0 and viewer == 0 then
  redis.call('ZREM', viewersKey, unpack(changed))
  redis.call('ZREM', leasesKey, unpack(changed))
end
if #changed > 0 then
  newEpoch(epoch, epoch, changed)
end

local reply = finish(#grants > 0 and ttl or 1, oldExpiry)
for _, position in ipairs(refused) do
  reply[#reply + 1] = position
end
return reply
