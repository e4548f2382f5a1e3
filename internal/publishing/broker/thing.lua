-- Part of the publish script, for notifications that are about a resource ("thing"). It skips the notification if the
-- user has muted the resource. On a single server, it also adds the user to the resource's index, which lists the users
-- who have notifications about the resource (package resources). On a Cluster, the Go caller has already done that.
--
-- It uses these fields of the notification's row of arguments (start.lua):
--
--   mute    the resource's member in the user's sorted set `mutes`; missing if the notification's kind ignores mutes
--   thing   the resource's resources.Name; missing if the user need not be indexed
--   member  the unescaped user ID, for the index; missing if it equals the field `user`, or if `thing` is missing

--#include start.lua
--#include things/lists.lua if SINGLE_SERVER
--#settings SINGLE_SERVER SKIP_MUTED_THING THING_PREFIX
--#keys mutes?
--#fields user mute?
--#fields thing? member? if SINGLE_SERVER

local function applyMute(n)
  if redis.call('ZSCORE', n.mutes, n.mute) then
    n.skip = SKIP_MUTED_THING
  end
end

-- Adds the user to the resource's index, and the resource to the user's sorted set `things`. It does neither if
-- `things` already has the resource with the score for the current period of time (scoreFor in resources/lists.lua).
-- The function builds the keys' names instead of taking them from KEYS, which is safe only on a single server.
--
-- `last` is the ID of the user's newest notification, or false if there is none. IDs are times in Unix ms. If `last` is
-- ahead of the clock, the score is computed from `last` instead of the clock, because the new notification's ID will be
-- even higher.
local function listUser(n, last)
  if SINGLE_SERVER and n.thing then
    local key, score = string.sub(n.log, 1, -#'log' - 1) .. 'things', scoreFor(math.max(now, (last or 0) + 0))
    if (redis.call('ZSCORE', key, n.thing) or 0) + 0 ~= score then
      noteThing(key, n.thing, score)
      local about, workspace = string.match(n.thing, '(.*):(.*)')
      local prefix = THING_PREFIX .. about .. '}:'
      joinThing(prefix .. workspace, prefix .. 'workspaces', workspace, n.member or n.user, score)
    end
  end
end
