-- Part of join.lua. It keeps a user's sorted set `members` from growing without limit. Each member records that a
-- notification has joined a digest window (digests.go describes the format). The notification can be the inbox item of
-- a group, which combines several notifications, called its events.
--
-- A member outlasts its window, because a channel may still retry the digest or report its result. The member must stay
-- while its notification is in the log (the user's stream of notifications), or while its group has an event in the
-- member's window. However, once a newer member represents the same group in that window, the older member must stay
-- only while its notification is in the log.

--#include inbox/digits.lua

local FEW_MEMBERS = 64
-- How many members one call checks, at most, among those that are older than the log's oldest entry. The call checks
-- consecutive members, beginning at a random one.
local STEP = 8

local function itemIn(member) return string.match(member, '^%S+ %d+ (%d+)') end

-- Returns the name of the series (inbox/series.go) in a member or a code, or nil. It follows via.SeriesMark.
local function seriesIn(text) return string.match(text, '@w(%S+)') end

local function isWaiting(windows, member) return redis.call('HEXISTS', windows, string.match(member, '^%S+ %d+')) == 1 end

local function isStored(log, id) return redis.call('XRANGE', log, id .. '-0', id .. '-0')[1] end

-- Reports whether the member's group still has an event in the member's window, according to the group's record of its
-- events (inbox/owed.lua), or whether the waits of the member's series name it. While the Cluster slot is migrating,
-- reading a missing key fails. The function then returns true, so that the member is kept.
local function isAwaited(log, member)
  local channel, window, origin = string.match(member, '^(%S+) (%d+) %d+ %S+ (%d+)$')
  -- This key need not be in KEYS, because it is in the same Cluster slot as the log.
  local changes = string.sub(log, 1, -#'log' - 1) .. 'changes'
  local series = seriesIn(member)
  local score = (origin or series) and redis.pcall('ZSCORE', changes, origin and 'o' .. origin or 'w' .. series)
  if type(score) ~= 'string' then
    return type(score) == 'table'
  end

  local records = table.concat(redis.call('ZRANGEBYSCORE', changes, score, score))
  return string.find(records, series and ':' .. itemIn(member) or channel .. '@' .. window .. '%D') ~= nil
end

-- Returns the newest member before `id` in the window `name` that belongs to the given group, or nil if there is none.
-- `origin` identifies the group, and is the ID of its first notification.
local function findPrevious(members, name, id, origin)
  local since = redis.call('ZRANGEBYSCORE', members, origin, '(' .. id)
  for i = #since, 1, -1 do
    local member = since[i]
    local itsName, itsOrigin = string.match(member, '^(%S+ %d+) %d+ %S+ (%d+)$')
    if itsName == name and itsOrigin == origin then
      return member
    end
  end
end

-- Removes the oldest members, up to STEP of them, however small the set is. It stops at the first one whose ID is not
-- less than `before`, or whose window or notification still exists. Without this, a user who gets a digest every few
-- weeks would keep members for years, because each digest renews the key.
local function pruneOldest(members, windows, log, before)
  for _, member in ipairs(redis.call('ZRANGEBYSCORE', members, '-inf', '(' .. before, 'LIMIT', '0', digits(STEP))) do
    if isWaiting(windows, member) or isStored(log, itemIn(member)) or isAwaited(log, member) then
      return
    end

    redis.call('ZREM', members, member)
  end
end

-- Removes some members that are no longer needed. Most of them are older than the log's oldest entry. To find the
-- members whose notifications were recalled or replaced, it also checks three members at random. A call of join.lua
-- adds fewer than three, so the checks keep up. The function does nothing unless the set has more than FEW_MEMBERS
-- members.
--
-- If join.lua has just added a member for a group, `previous` is the member that represented that group before.
-- Otherwise it is nil or false.
--
-- A member with an ID below `old` stays while its window waits. The retention may have removed its notification, which
-- then needs a record of the failure. Younger members must go, or a flood that the log has dropped would fill the set.
local function pruneMembers(members, windows, log, seed, previous, old)
  local count = redis.call('ZCARD', members)
  if count <= FEW_MEMBERS then
    return
  end

  local hash = redis.sha1hex(seed)
  local function random(i, below) return tonumber(string.sub(hash, 6 * i + 1, 6 * i + 6), 16) % below end

  local oldest = string.match(redis.call('XRANGE', log, '-', '+', 'COUNT', '1')[1][1], '^%d+')
  local older = redis.call('ZCOUNT', members, '-inf', '(' .. oldest)
  local gone = {}
  if older > 0 then
    -- Start at a random rank. Otherwise members that must stay could keep the later ones from ever being checked.
    local from = random(3, older)
    gone = redis.call('ZRANGE', members, digits(from), digits(math.min(from + STEP, older) - 1))
  end

  for i = 0, 2 do
    local rank = digits(random(i, count))
    local member = redis.call('ZRANGE', members, rank, rank)[1]
    if not isStored(log, itemIn(member)) then
      gone[#gone + 1] = member
    end
  end

  for _, member in ipairs(gone) do
    local mayFail = tonumber(itemIn(member)) < old and isWaiting(windows, member)
    if not mayFail and not isAwaited(log, member) then
      redis.call('ZREM', members, member)
    end
  end
  if previous and not isStored(log, itemIn(previous)) then
    redis.call('ZREM', members, previous)
  end
end
