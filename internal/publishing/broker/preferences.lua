-- Stored preferences. The fields are as obey takes them. The key preferences has the user's record; a
-- single server needs no declaration of it, which would cost every publish.

--#include start.lua recipients/obey.lua
--#include workspace.lua if WORKSPACES
--#settings HEAD_END RECORD_NAME SKIP_MUTED WORKSPACES NO_WORKSPACES SKIP_MUTED_IN_WORKSPACE
--#keys preferences if CLUSTERED
--#fields kind? policy? urgent:bool?

-- Sets a notification's skip or quiet (steps.lua) as its user wants. state is what store has read. Returns true if
-- this call has found out that the user has no record.
--
-- A workspace's preferences (recipients/workspace.go) skip the notification, or exempt it from the general choices of
-- kinds. They have no function and no field of their own, which would each cost every publish in a workspace.
local function applyPreferences(n, state)
  if WORKSPACES and not state[5] and n.policy ~= 'locked' then
    local hash = n.workspaces or string.sub(n.log, 1, -#'log' - 1) .. 'workspaces'
    local choices, kind = '', n.kind or ''
    if redis.call('EXISTS', hash) == 1 then
      local _, beforeMessage = string.find(n.tail, '"message":', 1, true)
      local workspace = cjson.decode('{' .. string.sub(n.tail, 1, beforeMessage) .. '0}').workspace
      choices = workspace and redis.call('HGET', hash, workspace) or ''
    elseif state[1] then
      redis.pcall('HSET', n.state, NO_WORKSPACES, '')
    end

    for text, ending, verdict in string.gmatch(choices, '\1([^\2\3]*)([\2\3])(.)') do
      if text == (ending == '\2' and string.sub(kind, 1, #text) or kind) then
        if verdict == '-' then
          n.skip = SKIP_MUTED_IN_WORKSPACE
          return false
        end
        n.policy = 'locked'
        break
      end
    end
  end

  local hasNone = state[3]
  local key = n.preferences or string.sub(n.log, 1, -#'log' - 1) .. RECORD_NAME
  local record = not hasNone and redis.call('GETRANGE', key, '0', HEAD_END)
  record = record ~= '' and record
  local unwanted, quiet = obey(key, record, n, now)
  if unwanted then
    n.skip = SKIP_MUTED
  elseif quiet then
    n.quiet = quiet
  end
  return not hasNone and not record
end
