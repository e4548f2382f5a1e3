-- Removes items that nothing follows. The entry of one that is gone stays in the index (index.lua).
--
-- KEYS  1 items   2 index   3 the flows' names, which is optional
-- ARGV  members
-- Returns how many were there.

--#include index.lua

local entries = {}
local stored = redis.call('ZMSCORE', items, unpack(ARGV))
for i, member in ipairs(ARGV) do
  if stored[i] then
    entries[#entries + 1] = entryOf(member)
  end
end

if index and entries[1] then
  redis.call('ZREM', index, unpack(entries))
end
if KEYS[3] and redis.call('ZCARD', items) <= #entries then
  redis.call('UNLINK', KEYS[3])
end
return redis.call('ZREM', items, unpack(ARGV))
