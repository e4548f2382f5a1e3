-- Changes the hash that counts the recent messages of each source (a workspace and a kind), unless another node has
-- changed the hash since the caller read it. The script works in a full Redis, because the counts must show a flood of
-- messages even if that flood has filled Redis.
--
-- KEYS  1 the hash
-- ARGV  1 the version that the caller has read   2 a new version
--       3… pairs of a field and its new value, which is '' to remove the field
-- Returns 1 if it has changed the hash, and otherwise 0.

--#include redisx/lifetime.lua
--#settings KEPT

local flows, changes = KEYS[1], { unpack(ARGV, 3) }
if (redis.call('HGET', flows, 'version') or '') ~= ARGV[1] then
  return 0
end

local removed, written = { '' }, { 'version', ARGV[2] }
for i = 1, #changes, 2 do
  local field, value = changes[i], changes[i + 1]
  if value == '' then
    table.insert(removed, field)
  else
    table.insert(written, field)
    table.insert(written, value)
  end
end

-- Always delete first, because a full Redis accepts HSET only after a deletion.
redis.call('HDEL', flows, unpack(removed))
redis.call('HSET', flows, unpack(written))
redis.call('PEXPIRE', flows, longerLife(flows, KEPT))
return 1
