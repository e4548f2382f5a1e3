-- Replaces a user's preferences for one workspace, unless they have changed since the caller read them. It then tells
-- the user's connections.
--
-- KEYS  1 the hash of the user's preferences by workspace   2 the user's state
--       3 the hash of the user's records of unsubscribes, passed only if ARGV has edits for that hash
--       last the user's general preferences, passed only if the caller has read them
-- ARGV  1 the workspace's new record of preferences, or '' to delete the record   2 the user's pub/sub channel
--       3 the message to publish there   4 the record that the caller has read, or '' for none
--       5 '1' to write even if Redis is full   6 the workspace   7 the maximum number of workspaces, or 0 for no limit
--       8 the general preferences that the caller has read, '' for none, or '*' if it has not read them
--       9… the edits of KEYS[3], as origins.lua describes them
-- Returns 1, or 0 if a new workspace would exceed the limit. If the workspace's preferences, the general ones or the
-- records of unsubscribes are not as the caller expects, it writes nothing, and returns the workspace's current record,
-- or '' if there is none.

--#include origins.lua
--#settings NO_WORKSPACES

local function generalUnchanged()
  if ARGV[8] == '*' then
    return true
  end

  local stored = redis.pcall('GET', KEYS[#KEYS]) -- a key of another type counts as no record
  return (type(stored) == 'string' and stored or '') == ARGV[8]
end

local hash, workspace = KEYS[1], ARGV[6]
local current = redis.call('HGET', hash, workspace) or ''
if current ~= ARGV[4] or not generalUnchanged() or not originsUnchanged(9) then
  return current
end

if ARGV[1] == '' then
  redis.call('HDEL', hash, workspace)
elseif current == '' and ARGV[7] ~= '0' and redis.call('HLEN', hash) >= ARGV[7] + 0 then
  return 0
else
  if ARGV[5] == '1' then
    -- This removes nothing. A full Redis accepts HSET only after the script has run a deleting command.
    redis.call('HDEL', KEYS[2], '')
  end
  redis.call('HSET', hash, workspace, ARGV[1])
  redis.call('HDEL', KEYS[2], NO_WORKSPACES)
end

editOrigins(9)
redis.pcall('PUBLISH', ARGV[2], ARGV[3])
return 1
