-- Cancels a user's scheduled notifications ("entries") that have a given `scheduleKey`. It works in a full Redis.
--
-- KEYS  1 the user's hash of entries   2 the user's index of scheduleKeys
-- ARGV  1 the score that stands for the scheduleKey in that index (replace.lua)
-- Returns the canceled entries as {ID, entry, ID, entry, …}. A new entry replaces an old one with the same scheduleKey,
-- so there is normally at most one. There are more only while a new entry waits to be confirmed (settle.lua).

--#include replace.lua

local removed = {}
for _, id in ipairs(idsWithKey(KEYS[1], {index = KEYS[2], score = ARGV[1]})) do
  removed[#removed + 1] = id
  removed[#removed + 1] = redis.call('HGET', KEYS[1], id)
  redis.call('HDEL', KEYS[1], id)
  redis.call('ZREM', KEYS[2], id)
end
return removed
