-- Functions that let a scheduled notification ("entry") replace an earlier one with the same `scheduleKey`
-- (replace.go). Each user has an index, which is a sorted set of entries' IDs. An entry's score is a hash of its
-- workspace and scheduleKey, so entries that replace each other have the same score.

--#include redisx/lifetime.lua redisx/chunks.lua

-- Parses the list that appendKeyed (replace.go) has written. Returns a table with an element for each entry that has a
-- scheduleKey, at the entry's position in the call. The element is {index, score}: the Redis key of the user's index,
-- and the scheduleKey's score in that index.
--
-- In the functions below, the argument `key` is such an element, and `hash` is the Redis key of the user's hash of
-- entries.
local function keyedEntries(list)
  local keyed = {}
  for entry, key, score in string.gmatch(list, '(%d+),(%d+),(%d+);') do
    keyed[tonumber(entry)] = {index = KEYS[tonumber(key)], score = score}
  end
  return keyed
end

-- Returns the IDs of the user's entries that have the given scheduleKey.
local function idsWithKey(hash, key)
  local ids = {}
  for _, id in ipairs(redis.call('ZRANGEBYSCORE', key.index, key.score, key.score)) do
    if redis.call('HEXISTS', hash, id) == 1 then
      ids[#ids + 1] = id
    end
  end
  return ids
end

-- Adds the entry `id` to the index. Delivering an entry, or canceling it by its ID, leaves its ID in the index. So this
-- function first removes such stale IDs if the index has more than twice as many IDs as the user has entries. `now` is
-- in Unix ms.
local function addToIndex(hash, key, id, now)
  if redis.call('ZCARD', key.index) > 2 * redis.call('HLEN', hash) then
    local exists, stale = {}, {}
    for _, other in ipairs(redis.call('HKEYS', hash)) do
      exists[other] = true
    end
    for _, other in ipairs(redis.call('ZRANGE', key.index, '0', '-1')) do
      if not exists[other] then
        stale[#stale + 1] = other
      end
    end
    callInChunks('ZREM', key.index, stale)
  end

  -- Keep the index for at least a week after the entry is due, because an outage may delay the entry.
  local week = 7 * 24 * 3600 * 1000
  local life = string.format('%d', math.max(tonumber(string.sub(id, 1, 13)) - now, 0) + week)
  redis.call('ZADD', key.index, key.score, id)
  redis.call('PEXPIRE', key.index, longerLife(key.index, life))
end

-- Removes the other entries that have the same scheduleKey as the entry `id`, and appends three values for each to
-- `replaced`: its ID, its text, and `id`. It keeps an entry that was accepted after the entry `id` and whose request has
-- not finished yet (`pending` in entry.go). If that request succeeds, the later entry will replace the entry `id`.
local function replaceOthers(hash, key, id, replaced)
  local gone = {}
  for _, other in ipairs(redis.call('ZRANGEBYSCORE', key.index, key.score, key.score)) do
    local isLater = string.sub(other, 15, 33) > string.sub(id, 15, 33)
    local entry = other ~= id and redis.call('HGET', hash, other)

    if entry and not (isLater and string.sub(entry, 1, 1) == '?') then
      gone[#gone + 1] = other
      replaced[#replaced + 1] = other
      replaced[#replaced + 1] = entry
      replaced[#replaced + 1] = id
    end
  end

  callInChunks('HDEL', hash, gone)
  callInChunks('ZREM', key.index, gone)
end
