-- Part of sweep.lua. It removes a user's outdated records of three types:
--
--   - The record of what a device has acknowledged or read, once all the notifications in it are past the retention.
--   - The record that a notification was updated or removed, once that change is older than the retention.
--   - The record that the user has received a copy of a broadcast, once it is older than KEEP_BESIDE_LOG.
--
-- The sweep has to do this, because the keys that hold these records never expire while the user is active, and looking
-- for outdated records at every write would cost too much.
--
-- It reads with pcall, because a missing key causes an error while the user's Cluster slot is migrating.

--#include inbox/inbox.lua
--#settings RETENTION KEEP_BESIDE_LOG CHANGED REMOVER
--#keys changes acks ranges reads copies

-- Reports whether a device's record (inbox/steps.lua) covers any notification whose ID is `id` or higher.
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
