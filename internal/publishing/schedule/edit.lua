-- Replaces the message of a scheduled notification ("entry"), and keeps the rest of the entry. An entry consists of one
-- line of JSON, followed by the message. Until the request that created the entry is known to have succeeded, the entry
-- also has a prefix that begins with '?' (the type `pending` in entry.go).
--
-- KEYS  1 the user's hash of entries
-- ARGV  1 the entry's ID   2 the new message
-- Returns 1, or 0 if the entry no longer exists.
local entry = redis.call('HGET', KEYS[1], ARGV[1])
if not entry then
  return 0
end

local head, commit, record = string.match(entry, '^(%?(%d+) (%d+)\n)')
local lineEnd = string.find(entry, '\n', head and #head + commit + record + 1 or 1, true)
redis.call('HSET', KEYS[1], ARGV[1], string.sub(entry, 1, lineEnd) .. ARGV[2])
return 1
