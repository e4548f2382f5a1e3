-- Functions that maintain the index of a shard's due set, which is its sorted set of due times (index.go). While the
-- shard's Cluster slot is migrating, a script may have to run without the index's key. The argument `index` is then
-- nil, and the index is left unchanged.

--#include redisx/lifetime.lua
--#settings INDEX_LIFE

-- Returns an entry's member in the index, exactly as indexMember in index.go does. Returns nil if `entry` is a delay
-- instead. A delay is a member of the due set that stands for the list of all entries that wait for that long.
local function indexMember(entry)
  local added, user, text = string.match(entry, '^(%S+) (%S+) (.*)$')
  return user and string.sub(redis.sha1hex(user), 1, 16) .. ' ' .. added .. ' ' .. text
end

local function addToIndex(index, entry)
  local member = index and indexMember(entry)
  if member then
    redis.call('ZADD', index, '0', member)
    redis.call('PEXPIRE', index, longerLife(index, INDEX_LIFE))
  end
end
