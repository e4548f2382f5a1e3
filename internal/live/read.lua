-- Reads a resource's update and some users' grants at one moment. Those of the users who are viewers get a new lease.
-- Nobody ever removes a lease, so a reload or a second tab cannot make a viewer flicker, and a dead node needs no cleanup.
--
-- ARGV  3 the seq whose message the caller does not need; 4 1 to list the viewers even if none of the users is one
-- Reply {now, epoch, seq, prev, number of viewers or -1, end of the first lease}, the message or '', the users' scores,
--       and the first viewers
--#include resource.lua

local LEASE_MS = 8000
local MAX_LISTED = 100
local MAX_REMOVED = 1000

local ids, members = usersFrom(5)
local epoch, scores = scoresOf(members)

local seq, prev, _, _, _, offset = updateIn(updateKey)
local message = offset and seq ~= ARGV[3] and redis.call('GETRANGE', updateKey, offset, -1) or ''

local leases, viewers = {}, {}
for i, score in ipairs(scores) do
  if score > 2 * now + 1 and score % 2 == 1 then
    local last = #leases
    leases[last + 1], leases[last + 2] = int(now + LEASE_MS), ids[i]
    viewers[last + 1], viewers[last + 2] = '0', ids[i]
  end
end

local count, firstEnd, listed = -1, 0, {}

local function renewViewers()
  local ended = redis.call('ZRANGEBYSCORE', leasesKey, '-inf', int(now), 'LIMIT', 0, MAX_REMOVED)
  if #ended > 0 or #leases > 0 then
    -- No user has the ID ''. A deletion comes first, so that the leases are renewed in a full Redis too.
    redis.call('ZREM', leasesKey, '', unpack(ended))
    redis.call('ZREM', viewersKey, '', unpack(ended))
  end

  if #leases > 0 then
    redis.call('ZADD', leasesKey, unpack(leases))
    local joined = redis.call('ZADD', viewersKey, unpack(viewers))
    redis.call('PEXPIRE', leasesKey, LEASE_MS)
    redis.call('PEXPIRE', viewersKey, LEASE_MS)
    if joined > 0 then
      announce('v 0 0 0 ')
    end
  end

  listed = redis.call('ZRANGE', viewersKey, 0, MAX_LISTED - 1)
  firstEnd = tonumber(redis.call('ZRANGE', leasesKey, 0, 0, 'WITHSCORES')[2] or 0)
  count = redis.call('ZCOUNT', leasesKey, '(' .. int(now), '+inf')
end

if ARGV[4] == '1' then
  renewViewers()
elseif #leases > 0 then
  pcall(renewViewers) -- a Redis that rejects writes can still serve the update
end

return {{now, epoch, seq + 0, prev + 0, count, firstEnd}, message, scores, listed}
