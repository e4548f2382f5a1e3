-- Replaces the record of a user's preferences in a workspace, and tells the user's connections.
--
-- KEYS  1 the user's workspaces  2 the user's state  3 as in write.lua
-- ARGV  1 to 5 as in write.lua  6 the workspace  7 the most workspaces, 0 for any number
--       8… the edits of origins.lua
-- Returns 1, 0 if the user has too many, or the record that is there instead.

--#include origins.lua
--#settings NO_WORKSPACES

local hash, workspace = KEYS[1], ARGV[6]
local current = redis.call('HGET', hash, workspace) or ''
if current ~= ARGV[4] or not originsUnchanged(8) then
  return current
end

if ARGV[1] == '' then
  redis.call('HDEL', hash, workspace)
elseif current == '' and ARGV[7] ~= '0' and redis.call('HLEN', hash) >= ARGV[7] + 0 then
  return 0
else
  if ARGV[5] == '1' then
    redis.call('HDEL', KEYS[2], '') -- after this write a full Redis accepts the next
  end
  redis.call('HSET', hash, workspace, ARGV[1])
  redis.call('HDEL', KEYS[2], NO_WORKSPACES)
end

editOrigins(8)
redis.pcall('PUBLISH', ARGV[2], ARGV[3])
return 1
