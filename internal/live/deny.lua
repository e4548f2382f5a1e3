-- Ends users' access to a resource, and refuses them new grants for a while. Without users, it does that for everybody,
-- and removes the update. It works in a full Redis.
--
-- Reply as of finish, followed by the expiry second and size of a removed update
--#include change.lua
--#settings REFUSAL_MS

local ids, members = usersFrom(3)
local epoch = scoresOf({})
local refusal = -now - REFUSAL_MS

if #ids == 0 then
  local _, _, _, expiry, size = updateIn(updateKey)
  redis.call('UNLINK', unpack(KEYS))
  redis.call('ZADD', grantsKey, int(refusal), EVERYBODY)
  newEpoch(epoch, 0, ids)

  local reply = finish(REFUSAL_MS, 0)
  reply[7], reply[8] = expiry, size
  return reply
end

removeEnded()

redis.call('ZADD', grantsKey, unpack(scored(members, refusal)))
redis.call('ZREM', viewersKey, unpack(ids))
redis.call('ZREM', leasesKey, unpack(ids))
newEpoch(epoch, epoch, ids)

return finish(REFUSAL_MS, oldExpiry)
