-- Removes claimed entries that nothing follows.
--
-- KEYS  1 due   2 the index, which is optional
-- ARGV  entries
-- Returns how many were there.

--#include index.lua

local due, index = KEYS[1], KEYS[2]

if index then
  local members = {}
  for i, entry in ipairs(ARGV) do
    members[i] = indexMember(entry) or ''
  end
  redis.call('ZREM', index, unpack(members))
end
return redis.call('ZREM', due, unpack(ARGV))
