-- Stores a discard, which is the operator's order to skip the messages, on all channels, for notifications that were
-- published in a given period. Repeating a stored discard can extend its period, but never shortens it. The script
-- works in a full Redis.
--
-- The setting MOST limits the number of discards. At that limit, a new discard replaces the stored one whose period
-- ended first, provided that the period ended more than KEPT ms ago.
--
-- KEYS  1 the hash that stores the discards, and whether sending is paused
-- ARGV  1 a new value for the hash's field `version`   2 the discard's field in the hash (Discard.field in state.go)
--       3 the period's start, Unix ms   4 its end, Unix ms; 0 or a time in the future means now
-- Returns the end of the given period, even if a later end is stored already. Returns 0 if the end is not after the
-- start, and -1 if there are too many discards.

--#settings MOST KEPT

local state, version, field, since, before = KEYS[1], ARGV[1], ARGV[2], tonumber(ARGV[3]), tonumber(ARGV[4])
local t = redis.call('TIME')
local now = t[1] * 1000 + math.floor(t[2] / 1000)

if before == 0 or before > now then
  -- Add one, so that the period includes the notifications of the current millisecond.
  before = now + 1
end
if before <= since then
  return 0
end

local function makeRoom()
  local all, count, oldest, oldestEnd = redis.call('HGETALL', state), 0, nil, nil
  for i = 1, #all, 2 do
    if string.sub(all[i], 1, 1) == '{' then
      count = count + 1
      if not oldest or tonumber(all[i + 1]) < oldestEnd then
        oldest, oldestEnd = all[i], tonumber(all[i + 1])
      end
    end
  end

  return count < MOST or (now - oldestEnd > KEPT and redis.call('HDEL', state, oldest) == 1)
end

local stored = redis.call('HGET', state, field)
if not stored and redis.call('HLEN', state) >= MOST and not makeRoom() then
  return -1
end

-- A full Redis accepts HSET only after a deletion.
redis.call('HDEL', state, 'version')
redis.call('HSET', state, 'version', version, field, string.format('%.0f', math.max(before, tonumber(stored or '0'))))
return before
