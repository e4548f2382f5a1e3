-- Cancels a user's scheduled entries that have a given scheduleKey. It works in a full Redis.
--
-- KEYS  1 the user's hash of entries   2 the user's index of scheduleKeys
-- ARGV  1 the scheduleKey's score in that index (replace.lua)
-- Returns the canceled entries as {ID, entry, ID, entry, …}. There is more than one entry only if a request to replace
-- an entry has not been settled yet (settle.lua).

--#include replace.lua

local removed = {}
for _, id in ipairs(idsWithKey(KEYS[1], {index = KEYS[2], score = ARGV[1]})) do
  removed[#removed + 1] = id
  removed[#removed + 1] = redis.call('HGET', KEYS[1], id)
  redis.call('HDEL', KEYS[1], id)
  redis.call('ZREM', KEYS[2], id)
end
return removed
