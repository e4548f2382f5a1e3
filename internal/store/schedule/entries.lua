-- Functions for the steps of scheduling a notification. add.lua runs all steps in one script. place.lua, store.lua and
-- index.lua each run one step.

--#include redisx/lifetime.lua replace.lua

local call = redis.call
local t = call('TIME')
local micros = t[1] * 1000000 + t[2]
local now = math.floor(micros / 1000)
local ts = string.format('%d', now)

-- Assigns IDs to new entries, adds the IDs to the due sets, and returns them. KEYS must begin with the two due sets of
-- each shard (lane.go).
--
-- For each entry, list has "<when>,<number of its due set in KEYS>,<escaped user ID>;". when is a time in Unix ms, or
-- '+' and a delay in ms. A time in the past means now. score is a function that turns the time into the entry's score.
local function place(list, score)
  local ids = {}
  for after, when, key, user in string.gmatch(list, '(%+?)(%d+),(%d+),([^;]*);') do
    local at = after == '+' and now + when or math.max(tonumber(when), now)
    local own = tonumber(key)
    local id
    -- Try the next microsecond if the ID is taken. That happens if another entry was accepted in the same microsecond,
    -- or if the clock has stepped back.
    repeat
      id = string.format('%013d-%016d%03d-%s', at, micros, #ids, user)
      micros = micros + 1
    until not call('ZSCORE', KEYS[own + 1], id) and call('ZADD', KEYS[own], 'NX', score(at), id) == 1
    micros = micros - 1
    ids[#ids + 1] = id
  end
  return ids
end

-- Checks that no user would have more than most entries. Returns the number of the first entry that does not fit, as a
-- string, or nil. An entry that replaces another one needs no room. hashes has the key of each entry's user, and keyed
-- is the result of keyedEntries.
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

-- Adds a request's record to records, the set of all records that name a user. It also removes those that are older
-- than life, in ms.
local function index(records, record, life)
  call('ZADD', records, 'GT', ts, record)
  call('ZREMRANGEBYSCORE', records, '-inf', string.format('%d', now - life))
  call('PEXPIRE', records, longerLife(records, life))
end
