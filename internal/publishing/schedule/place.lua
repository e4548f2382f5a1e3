-- Gives new entries their ids, and puts the ids into the due zsets of their shards. That
-- schedules nothing: an id without an entry is removed when its time comes. So its score is never
-- before the deadline, up to which store.lua may still store the entry.
--
-- KEYS  for each shard, its two due zsets (lane.go)
-- ARGV  1 deadline by Redis's clock, Unix ms: after it the script refuses
--       2 the list of entries, as place in entries.lua takes it
--       3 '' or ms from now until the entries are looked at, which are pending (entry.go)
-- Returns {verdict, time in ms, id, id, …}. Verdicts: 'placed', 'late'.

--#include entries.lua

if now > tonumber(ARGV[1]) then
  return {'late', ts}
end

local ids = place(ARGV[2], function(at)
  return ARGV[3] == '' and math.max(at, ARGV[1] + 1) or now + ARGV[3]
end)
return {'placed', ts, unpack(ids)}
