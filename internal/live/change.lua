-- What the scripts that change a resource's grants share.
--#include resource.lua

local GRANT_BYTES = 200 -- with its share of the viewers

local function footprint()
  return footprintOf(grantsKey, 2 * #grantsKey, GRANT_BYTES)
end

local oldExpiry, oldSize = footprint()

-- Removes what has ended. As a deletion, this also lets the writes behind it succeed in a full Redis.
local function removeEnded()
  redis.call('ZREMRANGEBYSCORE', grantsKey, int(-now), int(2 * now))
end

-- Begins a new epoch, and tells the nodes whose grants they must read again. With a `prev` of 0, they read all.
local function newEpoch(epoch, prev, ids)
  local text = int(math.max(epoch + 1, micros))
  redis.call('ZADD', grantsKey, text, EPOCH)
  announce('a ' .. text .. ' 0 ' .. int(prev) .. ' ' .. table.concat(ids, '\n'))
end

-- Keeps the grants for at least `life` ms, and returns the reply: the outcome, the update's seq, and the footprints
-- before and after the script.
local function finish(life, keepUntil)
  keep(grantsKey, life, keepUntil)
  local expiry, size = footprint()
  return {0, updateIn(updateKey) + 0, oldExpiry, oldSize, expiry, size}
end
