-- The two steps of every notification: store, then announce.
--
--   tail       ends its frame (notify.AppendTail)
--   quiet      it is stored in quiet hours, or is 'paused' if it comes during the user's pause
--   ephemeral  it is only announced
--   skip       the number of the reason to do neither (notify.Skip)
--   here       the publisher's node has a connection of the user, which presence may not show yet
--
-- A row lacks the key presence if no lookup is needed, and its user then counts as online (needsPresence in
-- values.go). A skip that Go has decided comes before the user's stored preferences.

--#include start.lua append.lua inbox/nodes.lua
--#include inbox/announce.lua if SHARDED
--#defer applyPreferences preferences.lua
--#include fallback.lua if FALLBACKS
--#include latersteps.lua if LATER_STEPS
--#include collapse.lua if COLLAPSES
--#include group.lua if GROUPS
--#include thing.lua if THINGS
--#settings SHARDED FALLBACKS LATER_STEPS COLLAPSES GROUPS THINGS NO_RECORD QUIET_FIELD EPHEMERAL_HEAD SKIPPED QUIETLY UNANNOUNCED
--#settings WORKSPACES NO_WORKSPACES CHANNEL_PREFIX CHANNEL_SUFFIX QUIET_MARK SHARDED_PREFIX SHARDED_SUFFIX
--#keys state presence?
--#fields user tail quiet:bool? ephemeral:bool? skip? here:bool?

-- Applies the user's preferences, appends the notification and plans its fallback. Returns its entry
-- (append.lua), or nil if it is skipped or ephemeral. After an error nothing of it is stored. With mayBeRetry, it
-- fails if an unfinished request is for this user (retries.go).
local function store(n, mayBeRetry)
  if COLLAPSES then
    requireKeys(n)
  end
  local state = WORKSPACES and redis.call('HMGET', n.state, 'last', 'seq', NO_RECORD, 'undone', NO_WORKSPACES)
    or redis.call('HMGET', n.state, 'last', 'seq', NO_RECORD, 'undone')
  -- Few users have the field undone, and suspend.lua sets it too. So the check costs other users nothing.
  if state[4] and mayBeRetry and (redis.call('HGET', n.state, 'retriesEnd1') or 0) + 0 > now then
    error('may be a retry', 0)
  end
  if n.skip then
    return nil
  end
  local noRecord = (not state[3] or n.policy or (WORKSPACES and not state[5])) and applyPreferences(n, state)
  if THINGS and n.mute and not n.skip then
    applyMute(n)
  end
  if n.skip then
    return nil
  elseif n.ephemeral then
    -- A replica rejects this write, which changes nothing. It would accept a PUBLISH, and announce it to no node.
    local written = redis.pcall('HDEL', n.state, '')
    if type(written) == 'table' and string.find(written.err, 'READONLY', 1, true) then
      error(written.err, 0)
    end
    return nil
  end
  if THINGS then
    listUser(n, state[1])
  end
  local tail = n.quiet and QUIET_FIELD .. (n.quiet == 'paused' and '"paused":true,' or '') .. n.tail or n.tail
  if GROUPS then
    tail = countEvent(n, tail)
  end
  local entry = append(n, tail, state, noRecord)
  if GROUPS then
    coverFallback(n, entry)
  end
  if FALLBACKS and n.fallback then
    planStep(n, entry, n.fallback, n.fallbackList, n.fallbackDue)
  end
  if LATER_STEPS and n.fallback then
    planLaterSteps(n, entry)
  end
  if GROUPS then
    noteEvent(n, entry)
  end
  if COLLAPSES then
    noteEntry(n, entry)
  end
  return entry
end

-- Announces a notification, given what store has returned. Returns its result, and '1' if the user is online,
-- else '0'. The result is two words:
--
--   the new id; '0' if it is ephemeral; or SKIPPED
--   the number of subscriptions that Redis announced it to; UNANNOUNCED; QUIETLY; or the reason of a skip
--
-- If Redis rejects the announcement, that is an error, unless the notification or others of its request are stored.
local function announce(n, entry, othersStored)
  if GROUPS then
    saveGroups()
  end
  if COLLAPSES and entry then
    collapse(n, entry)
  end
  local nodes = n.presence and nodesOf(n.presence, ts)
  local online = (not n.presence or n.here or nodes > 0) and '1' or '0'
  if n.skip then
    return SKIPPED .. ' ' .. n.skip, online
  elseif n.noBell then
    return entry.id .. ' 0', online
  end
  local id, frame = entry and entry.id or '0', entry and entry.frame or EPHEMERAL_HEAD .. ts .. ',' .. (n.quiet and QUIET_FIELD or '') .. n.tail
  local heard
  if n.quiet then
    -- On a Cluster a PUBLISH goes to every server, so it needs a listener.
    if not SHARDED or online == '1' or redis.pcall('PUBSUB', 'SHARDNUMSUB', SHARDED_PREFIX .. n.user .. SHARDED_SUFFIX)[2] ~= 0 then
      heard = redis.pcall('PUBLISH', CHANNEL_PREFIX .. QUIET_MARK .. n.user .. CHANNEL_SUFFIX, frame)
    end
    return id .. ' ' .. (entry and QUIETLY or type(heard) == 'number' and heard or 0), online
  end
  if SHARDED then
    heard = announceHere(SHARDED_PREFIX .. n.user .. SHARDED_SUFFIX, frame, nodes, entry)
  end
  heard = heard or redis.pcall('PUBLISH', CHANNEL_PREFIX .. n.user .. CHANNEL_SUFFIX, frame)
  if type(heard) == 'number' then
    return id .. ' ' .. (heard == 1 and '1' or heard == 0 and '0' or heard), online -- formatting is slow
  elseif not entry and not othersStored then
    error(heard.err, 0)
  end
  return id .. ' ' .. (entry and UNANNOUNCED or '0'), online
end
