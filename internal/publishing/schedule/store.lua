-- Stores entries under their ids, all or none. From then on they are scheduled.
--
-- KEYS  for each entry, its user's hash; the indexes of keys that ARGV 6 names
-- ARGV  1 deadline by Redis's clock, Unix ms: after it the publisher has already
--         answered 503, so the script refuses
--       2 maximum entries of a user
--       3 for each entry "<id>,<bytes>;"
--       4 the concatenated entries
--       5 what is put in front of each: '' or the head of a pending entry (entry.go)
--       6 the list for keyedEntries. Such entries are pending, and replace nothing until settle.lua
-- Returns {verdict, time in ms, number of the entry for which there is no room}. Verdicts:
-- 'stored', 'late', 'full'.

--#include entries.lua

if now > tonumber(ARGV[1]) then
  return {'late', ts, ''}
end
local hashes, keyed = {}, keyedEntries(ARGV[6])
for _ in string.gmatch(ARGV[3], ';') do
  hashes[#hashes + 1] = KEYS[#hashes + 1]
end
local full = firstWithoutRoom(hashes, ARGV[2], keyed)
if full then
  return {'full', ts, full}
end

-- Write each user's entries together, because one user may have all of a request's.
local users, i, from = {}, 1, 1
for id, size in string.gmatch(ARGV[3], '([^,]*),(%d+);') do
  local user = users[hashes[i]] or {fields = {}, members = {}, lastDue = ''}
  users[hashes[i]] = user
  table.insert(user.fields, id)
  table.insert(user.fields, ARGV[5] .. string.sub(ARGV[4], from, from + size - 1))
  if keyed[i] then
    table.insert(user.members, keyed[i].score)
    table.insert(user.members, id)
    if id > user.lastDue then
      user.lastDue, user.key = id, keyed[i]
    end
  end
  i, from = i + 1, from + size
end
for hash, user in pairs(users) do
  call('HSET', hash, unpack(user.fields))
  if user.key then
    addToIndex(hash, user.key, user.lastDue, now) -- that entry decides the index's lifetime
  end
  if #user.members > 2 then
    call('ZADD', user.key.index, unpack(user.members))
  end
end
return {'stored', ts, ''}
