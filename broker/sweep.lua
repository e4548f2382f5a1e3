-- Removes the logs of users who got no notification for longer than the retention. Redis
-- expires keys; this is for keys with a wrong expiry: the retention was shortened, or the
-- expiry was lost. Other logs lose what is older than the retention, as they do at a publish.
--
-- A row is a user, with the keys of inbox.Keys.All.
-- Returns {logs removed, lists of expiring ids removed, keys that were given an expiry}.

--#include inbox/clock.lua
--#settings RETENTION STATE_AFTER_LOG BESIDE_LOG
--#keys log state expiring edits flags changes acks ranges reads index

local logs, lists, bounded = 0, 0, 0

local function bound(key, life)
  if redis.call('PTTL', key) == -1 then
    bounded = bounded + redis.call('PEXPIRE', key, string.format('%d', life))
  end
end

local function trim(log, edits)
  redis.call('XTRIM', log, 'MINID', string.format('%d', math.max(0, now - RETENTION)))
  local ids = redis.call('HKEYS', edits)
  local oldest = ids[1] and tonumber(string.match(redis.call('XRANGE', log, '-', '+', 'COUNT', 1)[1][1], '%d+'))
  for _, id in ipairs(ids) do
    if tonumber(id) < oldest then
      redis.call('HDEL', edits, id)
    end
  end
end

for i = 1, rowCount do
  local user = rowAt(i)
  local log = user.log
  local newest = redis.call('XREVRANGE', log, '+', '-', 'COUNT', 1)[1]
  if newest then
    local stored = tonumber(string.match(newest[1], '^%d+'))
    if stored < now - RETENTION then
      logs = logs + redis.call('UNLINK', log)
      newest = nil
    else
      bound(log, RETENTION)
      for name in string.gmatch(BESIDE_LOG, '%a+') do
        bound(user[name], RETENTION)
      end
      trim(log, user.edits)
    end
  end
  if not newest then
    lists = lists + redis.call('DEL', user.expiring)
    redis.call('UNLINK', user.edits)
  end
  -- Never removed here: without the log, only the state holds the last used id.
  bound(user.state, RETENTION + STATE_AFTER_LOG)
end
return {logs, lists, bounded}
