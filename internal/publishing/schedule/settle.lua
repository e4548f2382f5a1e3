-- Confirms or removes pending entries. An entry is a scheduled notification. It is pending, and is not delivered, until
-- the request that created it is known to have succeeded (entry.go).
--
-- A confirmed entry becomes an ordinary one, and replaces the user's other entries with the same `scheduleKey`. It does
-- not replace a pending entry that was accepted later.
--
-- KEYS  for each entry, its user's hash of entries; then the indexes of scheduleKeys that ARGV 2 refers to
-- ARGV  1 '1' to confirm the entries, or '0' to remove them   2 the list for keyedEntries in replace.lua
--       3… the entries' IDs
-- Returns {'settled', Redis's time in ms, …}. The rest has the IDs of the removed entries, or after confirming, the
-- values of replaceOthers (replace.lua).

--#include entries.lua

local keep, keyed = ARGV[1] == '1', keyedEntries(ARGV[2])
local reply = {'settled', ts}
for i = 1, #ARGV - 2 do
  local hash, id = KEYS[i], ARGV[i + 2]
  local entry = call('HGET', hash, id)
  local head, commit, record = string.match(entry or '', '^(%?(%d+) (%d+)\n)')

  -- Replace the other entries even if this entry is no longer pending. A node of release 0.11.0 may have confirmed it
  -- without replacing them.
  if entry and keep and keyed[i] then
    replaceOthers(hash, keyed[i], id, reply)
  end

  if head and keep then
    call('HSET', hash, id, string.sub(entry, #head + commit + record + 1))
  elseif head then
    call('HDEL', hash, id)
    reply[#reply + 1] = id
  end
end
return reply
