-- Accepts a broadcast, once for each idempotency key.
--
-- KEYS  1 to 10 as in queue.lua
--       then members and workspaces of the thing that must list it; optional
--       then the idempotency record; optional
-- ARGV  1 its id
--       2 Redis time in ms after which the publisher has got a 503
--       3 the fingerprint of the request
--       4 when it is due: Unix ms, '+' and a delay in ms, or '' for now
--       5 how many of live do not count for MAX_LIVE
--       6 how many of the last arguments are the fields and values of a job's first page; they are stored only
--         with a lease
--       7 to 9 workspace, member and fraction for the thing (things/lists.lua), or ''
--       10 to 12 its workspace, the known ids and '1' if they are complete, for share.lua
--       then the fields and values of its record, beginning with mode, audience, draft, message and topics
-- Returns 'accepted' or 'replay' with the id and when it is due, or else 'late', 'mismatch', 'backlog',
-- 'live', or 'full' with the id and place of a job that the caller's census must have.
-- A job with a first page that waits for no other is leased to the caller, and the token follows.

--#include queue.lua share.lua things/lists.lua
--#settings KEEP TOPICS EVERYONE KEY_LIFE BACKLOG MAX_LIVE LEASE

local deadline, fingerprint, when = ARGV[2] + 0, ARGV[3], ARGV[4]
local pageFields, hasThing = ARGV[6] + 0, ARGV[8] ~= ''
local record = KEYS[hasThing and 13 or 11]
local mode, audience, draft, message, topics = ARGV[14], ARGV[16], ARGV[18], ARGV[20], ARGV[22]

if now > deadline then
  return reply('late')
end
if record and redis.call('EXISTS', record) == 1 then
  local earlier = redis.call('HMGET', record, 'print', 'broadcast', 'at')
  return earlier[1] == fingerprint and reply('replay', earlier[2], earlier[3]) or reply('mismatch')
end

local delay = string.match(when, '^%+(%d+)')
local at = digits(delay and now + delay or when ~= '' and math.max(now, when + 0) or now)
local stored = when ~= '' or mode == TOPICS or mode == EVERYONE
local running = when == '' and mode == TOPICS and { topics = topics, place = nextPlace() }
if when ~= '' or (running and tonumber(running.place, 10) > BACKLOG) then
  local low, high = running and 1 or 0, running and '+inf' or 0
  local size = redis.call('ZCOUNT', open, low, high)
  local rejection = size >= BACKLOG and checkShare(low, high, size, ARGV[10], ARGV[11], ARGV[12] == '1')
  if rejection then
    return rejection
  end
end
if mode == EVERYONE and redis.call('ZCOUNT', live, digits(now + 1), '+inf') - ARGV[5] >= MAX_LIVE then
  return reply('live')
end

local first = running and isFirst(running)
local token = first and pageFields > 0 and digits(now + LEASE)
local lastField = token and #ARGV or #ARGV - pageFields

-- A full Redis rejects only the first write.
if hasThing then
  joinThing(KEYS[11], KEYS[12], ARGV[7], ARGV[8], scoreFor(at + 0), ARGV[9])
end
if running then
  redis.call('HSET', job, 'at', at, 'begun', at, 'place', running.place, unpack(ARGV, 13, lastField))
elseif stored then
  redis.call('HSET', job, 'at', at, unpack(ARGV, 13, lastField))
end
if stored and string.find(audience, '"except":[', 1, true) then
  list(excepting, at + KEEP)
end
if mode == EVERYONE then
  keepLive(at)
end
if record then
  redis.call('HSET', record, 'print', fingerprint, 'broadcast', id, 'at', at)
  redis.call('PEXPIRE', record, KEY_LIFE)
end
if not stored then
  redis.call('ZREM', due, id) -- a replica rejects this, but would accept the PUBLISH and reach no node
  announce(audience, draft, message)
elseif when ~= '' then
  redis.call('ZADD', open, 0, id)
  redis.call('ZADD', due, at, id)
elseif running then
  joinLines(running)
  if first then
    redis.call('ZADD', due, token or at, id)
  end
else
  begin(load())
end
return token and reply('accepted', id, at, token) or reply('accepted', id, at)
