-- What the scripts that change the viewers' leases share. viewers.go explains the leases.
--#include resource.lua

-- Lets the writes that follow succeed in a full Redis, as any deletion does. No user has the ID ''.
local function unlockViewers()
  redis.call('ZREM', leasesKey, '')
end

-- Makes both keys expire with the last lease.
local function expireViewers()
  local last = redis.call('ZRANGE', leasesKey, -1, -1, 'WITHSCORES')[2]
  if last then
    local life = int(math.max(last - now, 1))
    redis.call('PEXPIRE', leasesKey, life)
    redis.call('PEXPIRE', viewersKey, life)
  end
end
