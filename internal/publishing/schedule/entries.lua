-- Functions for the steps of storing a scheduled notification, which is called an entry. add.lua runs all steps in one
-- script. place.lua, store.lua and index.lua each run one step.

--#include redisx/lifetime.lua replace.lua

local call = redis.call
local t = call('TIME')
local micros = t[1] * 1000000 + t[2]
local now = math.floor(micros / 1000)
local ts = string.format('%d', now)

-- Assigns IDs to new entries, adds the IDs to the due sets, and returns the IDs. A due set is a sorted set in which
-- workers find the entries that are due. KEYS must begin with the two due sets (lane.go) of each shard that gets an
-- entry.
--
-- For each entry, `list` has "<when>,<index of its due set in KEYS>,<escaped user ID>;". `when` is either a time in
-- Unix ms, or '+' and a delay in ms. A time in the past is replaced by the current time. `score` is a function that
-- turns the due time into the entry's score in the due set.
local function place(list, score)
  local ids = {}
  for after, when, key, user in string.gmatch(list, '(%+?)(%d+),(%d+),([^;]*);') do
    local at = after == '+' and now + when or math.max(tonumber(when), now)
    local own = tonumber(key)
    local id
    -- Try the next microsecond if the ID is taken. That can happen if another entry was accepted in the same
    -- microsecond, or if the clock has stepped back.
    repeat
      id = string.format('%013d-%016d%03d-%s', at, micros, #ids, user)
      micros = micros + 1
    until not call('ZSCORE', KEYS[own + 1], id) and call('ZADD', KEYS[own], 'NX', score(at), id) == 1
    micros = micros - 1
    ids[#ids + 1] = id
  end
  return ids
end

-- Checks that the new entries would leave no user with more than `most` entries. Returns the number (from 1) of the
-- first entry that does not fit, as a string, or nil if all fit. An entry that replaces another one is not counted. For
-- each new entry, `hashes` has the key of its user's hash of entries. `keyed` is the result of keyedEntries.
local function firstWithoutRoom(hashes, most, keyed)
  local has, seen = {}, {}
  for i, hash in ipairs(hashes) do
    local key, replaces = keyed[i], false
    if key then
      replaces = seen[key.score .. hash] or #idsWithKey(hash, key) > 0
      seen[key.score .. hash] = true
    end

    if not replaces then
      has[hash] = (has[hash] or call('HLEN', hash)) + 1
      if has[hash] > tonumber(most) then
        return string.format('%d', i)
      end
    end
  end
end

-- Adds the key of a request's idempotency record, `record`, to the sorted set `records`. That set lists the records
-- that name one user, so that erasing the user finds them. The function also removes from the set the records that were
-- last added at least `life` ms ago.
local function index(records, record, life)
  call('ZADD', records, 'GT', ts, record)
  call('ZREMRANGEBYSCORE', records, '-inf', string.format('%d', now - life))
  call('PEXPIRE', records, longerLife(records, life))
end
