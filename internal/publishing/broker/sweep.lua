-- Removes the logs of users who got no notification for longer than the retention. Redis
-- expires keys; this is for keys with a wrong expiry: the retention was shortened, or the
-- expiry was lost. Other logs lose what exceeds the retention, as they do at a publish.
--
-- A row is a user. The keys that only their declarations name (package family) are in the same slot.
-- Returns {logs removed, lists of expiring ids removed, keys that were given an expiry, the number of each row
-- whose log exceeds the length, …}.

--#include inbox/clock.lua inbox/trimmed.lua outlived.lua
--#settings RETENTION KEY_LIFETIMES LOG_LENGTH
--#keys log expiring index

local logs, lists, bounded = 0, 0, 0
local tooLong = {}

local function bound(key, life)
  if redis.pcall('PTTL', key) == -1 then
    bounded = bounded + redis.call('PEXPIRE', key, string.format('%d', life))
  end
end

local function trim(user)
  local log = user.log
  local trimmed = redis.call('XTRIM', log, 'MINID', string.format('%d', math.max(0, now - RETENTION)))

  local first = redis.call('XRANGE', log, '-', '+', 'COUNT', 1)[1]
  local oldest = tonumber(string.match(first[1], '%d+'))
  forgetItems(log, oldest)

  if trimmed > 0 then
    forgetBefore(user, oldest)
    compact(log, first)
  end
end

for i = 1, rowCount do
  local user = rowAt(i)
  local log = user.log
  local newest = redis.call('XREVRANGE', log, '+', '-', 'COUNT', 1)[1]
  local ahead = 0 -- as in upkeep.lua
  if newest then
    local stored = tonumber(string.match(newest[1], '^%d+'))
    ahead = math.max(0, stored - now)
    if stored < now - RETENTION then
      logs = logs + redis.call('UNLINK', log)
      forgetBefore(user, stored + 1)
      newest = nil
    else
      bound(log, RETENTION + ahead)
      trim(user)
      if redis.call('XLEN', log) > LOG_LENGTH then
        tooLong[#tooLong + 1] = i
        redis.pcall('DEL', user.index)
      end
    end
  end
  if not newest then
    lists = lists + redis.call('DEL', user.expiring)
    forgetItems(log, math.huge)
  end
  forgetOutlived(user)

  -- The state is never removed here: without the log, only it holds the last used id.
  for suffix, life in string.gmatch(KEY_LIFETIMES, '(%S+) (%d+)') do
    bound(string.sub(log, 1, -#'log' - 1) .. suffix, life + ahead)
  end
end
return {logs, lists, bounded, unpack(tooLong)}
