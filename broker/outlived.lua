-- Part of sweep.lua. It removes a device's acks and read times once all the notifications that they cover are past the
-- retention. It also removes changes that were made longer ago than the retention, and records of broadcasts that are
-- older than KEEP_BESIDE_LOG. The keys of these records never expire while the user is active, and checking them at
-- every write would cost too much.
--
-- It reads with pcall, because a missing key causes an error while the user's Cluster slot is migrating.

--#include inbox/inbox.lua
--#settings RETENTION KEEP_BESIDE_LOG CHANGED REMOVER
--#keys changes acks ranges reads copies

-- Reports whether a device's record (inbox/steps.lua) covers any notification from the given ID on.
local function reaches(steps, id)
  for upTo in string.gmatch(steps, '(%d+) %d+ %-?%d+;') do
    if upTo + 0 >= id then
      return true
    end
  end
  return false
end

-- `key` is a hash with a record for each device. Removes the devices whose records cover only notifications with IDs
-- below `horizon`.
local function forgetDevices(key, horizon)
  local fields = redis.pcall('HGETALL', key)
  for i = 1, #fields, 2 do
    if not reaches(fields[i + 1], horizon) then
      redis.call('HDEL', key, fields[i])
    end
  end
end

local function forgetOutlived(user)
  local horizon = now - RETENTION
  for _, key in ipairs({ user.acks, user.ranges, user.reads }) do
    forgetDevices(key, horizon)
  end

  -- A change is never older than its notification. So a change that was made before `horizon` describes a notification
  -- that is past the retention.
  for _, sort in ipairs({ CHANGED, REMOVER }) do
    redis.pcall('ZREMRANGEBYSCORE', user.changes, span(sort, 0, horizon - 1))
  end

  redis.pcall('ZREMRANGEBYSCORE', user.copies, '-inf', string.format('%d', now - KEEP_BESIDE_LOG))
end
