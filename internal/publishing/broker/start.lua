-- Begins every script that publishes, and rejects a call that arrives too late. A row is one notification,
-- called n in the functions. values.go supplies the keys and arguments that the files name, and
-- internal/redis/redisx/lua.go explains the directives.
--
-- deadline is Redis's time in ms after which the publishers have given up and responded with 503.
--
-- The reply is lines of text. The first is Redis's time in ms, and it is the only one if the call
-- came too late. After the time come the users whose logs need a scan (length.lua).

--#include announcefirst.lua if ANNOUNCE_FIRST
--#include inbox/clock.lua
--#settings FAILED
--#args deadline:number

local ts = string.format('%d', now)
if now > deadline then
  return ts
end
local lines = { ts, nil }

-- Returns the line of a request that Redis has rejected. This call has stored nothing of it.
local function failure(err)
  return FAILED .. ' ' .. string.gsub(tostring(type(err) == 'table' and err.err or err), '\n', ' ')
end
