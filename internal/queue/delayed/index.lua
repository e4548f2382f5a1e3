-- Functions that maintain the index of a shard's due set (index.go). Their argument index is nil while the shard's
-- Cluster slot is migrating, and the index is then left unchanged.

--#include redisx/lifetime.lua
--#settings INDEX_LIFE

-- Returns an entry's member in the index, exactly as indexMember in index.go does. Returns nil for a member of the due
-- set that is no entry, but the delay that names a list.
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
