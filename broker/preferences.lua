-- Stored preferences. The fields are as obey takes them. The key preferences has the user's record; a
-- single server needs no declaration of it, which would cost every publish.

--#include start.lua recipients/obey.lua
--#settings HEAD_END RECORD_NAME SKIP_MUTED SKIP_QUIET
--#keys preferences if CLUSTERED
--#fields kind? policy? urgent:bool?

-- Sets a notification's skip or quiet (steps.lua) as its user wants. hasNone says that the user is known to have no
-- record. Returns true if this call has found that out.
local function applyPreferences(n, hasNone)
  local key = n.preferences or string.sub(n.log, 1, -#'log' - 1) .. RECORD_NAME
  local record = not hasNone and redis.call('GETRANGE', key, '0', HEAD_END)
  record = record ~= '' and record
  local unwanted, quiet = obey(key, record, n, now)
  if unwanted then
    n.skip = SKIP_MUTED
  elseif quiet and n.ephemeral then
    n.skip = SKIP_QUIET
  elseif quiet then
    n.quiet = true
  end
  return not hasNone and not record
end
