-- Reads a resource's list and some users' grants at one moment. Those of the users who are viewers get a new lease, and
-- an update without a ttl is kept for longer if any of them has a grant, or if it is public.
--
-- ARGV  3 the seq up to which the caller has the list; 4 'public', or 'get' to list the viewers even if none of the users
--       is one; 5 the length of a new lease in ms; 6 when a node last died, in Unix ms
-- Reply {now, epoch, seq, number of viewers or -1, end of the first lease, ms until the update's ttl ends or 0,
--       the update's footprints before and after}, the entries, the users' scores, and the first viewers
--#include viewers.lua
--#settings DEFAULT_TTL_MS SHORT_LEASE_MS LONG_LEASE_MS

local MAX_LISTED = 100
local MAX_REMOVED = 1000
local MIN_EXTENSION_MS = 150000 -- with the rounding of the expiry, a read leaves at least 55 minutes

local ids, members = usersFrom(7)
local epoch, scores = scoresOf(members)

local seq, prev, _, expiry, size, offset, expiryAt, isList = updateIn(updateKey)

-- Returns the entries that follow a seq, or all of them if the list lacks some of those.
local function entriesAfter(have)
  if seq == have or not offset then
    return {}
  elseif not isList then
    return {entryIn(updateKey, seq, prev, offset)}
  elseif have == '0' then
    return redis.call('LRANGE', listKey, 0, -1)
  end

  local count, tail = 1
  repeat
    count = count * 8
    tail = redis.call('LRANGE', listKey, -count, -1)
    for i = #tail, 1, -1 do
      if string.match(tail[i], '^l 0 %d+ (%d+)') == have then
        return redis.call('LRANGE', listKey, i - #tail - 1, -1)
      end
    end
  until #tail < count

  return tail
end

local entries = entriesAfter(ARGV[3])

-- The shards of a Cluster have different clocks, so a new lease must begin after the death by both.
local death = tonumber(ARGV[6])
local leaseEnd = int(math.max(now, death + 1) + ARGV[5])

local leases, viewers, watched = {}, {}, ARGV[4] == 'public'
for i, score in ipairs(scores) do
  watched = watched or score > 2 * now + 1

  if score > 2 * now + 1 and score % 2 == 1 then
    local last = #leases
    leases[last + 1], leases[last + 2] = leaseEnd, ids[i]
    viewers[last + 1], viewers[last + 2] = '0', ids[i]
  end
end

local life, newExpiry = 0, expiry

local function extendUpdate()
  local second = expirySecond(DEFAULT_TTL_MS)
  redis.call('PEXPIRE', updateKey, DEFAULT_TTL_MS) -- this write comes first, for a full Redis
  redis.call('SETRANGE', updateKey, expiryAt, int(second))
  newExpiry = second
  if isList then
    redis.call('PEXPIRE', listKey, DEFAULT_TTL_MS)
    redis.call('PEXPIRE', idsKey, DEFAULT_TTL_MS)
  end
end

if offset and not expiryAt then
  life = math.max(redis.call('PTTL', updateKey), 1)
elseif offset and watched and expiry * 1000 < now + DEFAULT_TTL_MS - MIN_EXTENSION_MS then
  pcall(extendUpdate) -- a Redis that rejects writes can still serve the update
end

local count, firstEnd, listed = -1, 0, {}

-- Shortens the long leases that began before the last death. The living nodes renew theirs before they end.
local function shortenLeases()
  local old = redis.call('ZRANGEBYSCORE', leasesKey, '(' .. int(now + SHORT_LEASE_MS), int(death + LONG_LEASE_MS), 'LIMIT', 0, MAX_REMOVED)
  if #old > 0 then
    unlockViewers()
    redis.call('ZADD', leasesKey, unpack(scored(old, math.min(death, now) + SHORT_LEASE_MS)))
  end
  return #old
end

local function renewViewers()
  if #leases > 0 then
    unlockViewers()
    redis.call('ZADD', leasesKey, unpack(leases))
    if redis.call('ZADD', viewersKey, unpack(viewers)) > 0 then
      announce('v 0 0 0 ')
    end
  end

  local shortened = death + LONG_LEASE_MS > now and shortenLeases() or 0

  local ended = redis.call('ZRANGEBYSCORE', leasesKey, '-inf', int(now), 'LIMIT', 0, MAX_REMOVED)
  if #ended > 0 then
    redis.call('ZREM', leasesKey, unpack(ended))
    redis.call('ZREM', viewersKey, unpack(ended))
  end

  if #leases + shortened > 0 then
    expireViewers()
  end

  listed = redis.call('ZRANGE', viewersKey, 0, MAX_LISTED - 1)
  firstEnd = shortened == MAX_REMOVED and now or tonumber(redis.call('ZRANGE', leasesKey, 0, 0, 'WITHSCORES')[2] or 0)
  count = redis.call('ZCOUNT', leasesKey, '(' .. int(now), '+inf')
end

if ARGV[4] == 'get' then
  renewViewers()
elseif #leases > 0 then
  pcall(renewViewers)
end

return {{now, epoch, seq + 0, count, firstEnd, life, expiry, size, newExpiry, size}, entries, scores, listed}
