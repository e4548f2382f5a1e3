-- Schedules all notifications ("entries") of a request, and stores their IDs in the request's idempotency record. It
-- schedules either all or none, and only once: a repeated request gets the same IDs. The script's keys are in several
-- Cluster slots, so it runs only on a single server.
--
-- KEYS  In this order:
--       - for each shard that gets an entry, the two sorted sets in which workers find the due entries (lane.go)
--       - for each entry that has a `scheduleKey`, its user's index of those keys (replace.lua)
--       - for each entry, its user's hash of entries
--       - for each entry, the sorted set of the idempotency records that name its user
--       - the request's idempotency record, whose field `token` identifies the newest attempt at the request
-- ARGV  1 the deadline by Redis's clock, Unix ms   2 this attempt's token
--       3 the maximum number of entries for a user   4 the lifetime of a user's set of idempotency records, ms
--       5 the list for the function `place` in entries.lua   6 the list for keyedEntries in replace.lua
--       7… the entries
--
-- Returns {result, Redis's time in ms, value, …}, with replaceOthers's values (replace.lua) at the end. The result is
-- one of these:
--
--   added     The value has the new IDs, separated by spaces.
--   recorded  An earlier attempt has scheduled the entries. The value has their IDs.
--   full      A user would have too many entries. The value is the position, counted from 1, of the first entry that
--             does not fit.
--   fenced    A newer attempt has taken over the request, or the request's record no longer exists.
--   late      The deadline has passed.

--#include entries.lua

local count = #ARGV - 6
local keyed = keyedEntries(ARGV[6])
local record = KEYS[#KEYS]
local hashes = {unpack(KEYS, #KEYS - 2 * count, #KEYS - count - 1)}

local stored = call('HMGET', record, 'token', 'scheduled')
if stored[1] ~= ARGV[2] then
  return {'fenced', ts, ''}
end

if not stored[2] then
  if now > tonumber(ARGV[1]) then
    return {'late', ts, ''}
  end
  local full = firstWithoutRoom(hashes, ARGV[3], keyed)
  if full then
    return {'full', ts, full}
  end
end

-- Add the request's record to each user's set of idempotency records, so that erasing the user finds the record. Do
-- this for a repeated request too, because the response that is stored for it names the users again.
for i = #KEYS - count, #KEYS - 1 do
  index(KEYS[i], record, ARGV[4])
end
if stored[2] then
  return {'recorded', ts, stored[2]}
end

local ids = place(ARGV[5], function(at) return at end)
local list = table.concat(ids, ' ')
local reply = {'added', ts, list}
for i, id in ipairs(ids) do
  call('HSET', hashes[i], id, ARGV[6 + i])
  if keyed[i] then
    addToIndex(hashes[i], keyed[i], id, now)
    replaceOthers(hashes[i], keyed[i], id, reply)
  end
end
call('HSET', record, 'scheduled', list)
return reply
