-- Part of join.lua. It keeps the set of a user's digest members from growing without limit. A member must stay while
-- its notification is in the log, or while its group has an event in the member's window, because a channel may still
-- retry the digest or report its result. The exception is a group's member that a newer member has replaced: it must
-- stay only while its notification is in the log. digests.go describes the format of a member.

--#include inbox/digits.lua

local FEW_MEMBERS = 64
-- Of the members that are older than the log's oldest entry, one call checks at most this many consecutive ones. It
-- begins at a random one.
local STEP = 8

local function itemIn(member) return string.match(member, '^%S+ %d+ (%d+)') end

local function isStored(log, id) return redis.call('XRANGE', log, id .. '-0', id .. '-0')[1] end

-- Reports whether the member's group still has an event in the member's window, according to the notes that
-- inbox/owed.lua describes. While the Cluster slot is migrating, reading a missing key fails, and the result is then
-- true.
local function hasEventInWindow(log, member)
  local channel, window, origin = string.match(member, '^(%S+) (%d+) %d+ %S+ (%d+)$')
  -- This key is not declared, which works because it is in the log's slot.
  local changes = string.sub(log, 1, -#'log' - 1) .. 'changes'
  local score = origin and redis.pcall('ZSCORE', changes, 'o' .. origin)
  if type(score) ~= 'string' then
    return type(score) == 'table'
  end

  local records = table.concat(redis.call('ZRANGEBYSCORE', changes, score, score))
  return string.find(records, channel .. '@' .. window .. '%D') ~= nil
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

-- Removes some members that are no longer needed. Most of them are older than the log's oldest entry. To find the
-- members whose notifications were recalled or replaced, it also checks three at random, which is more than one call of
-- join.lua adds. It does nothing unless the set has more than FEW_MEMBERS members.
--
-- `previous` is the member that represented the new member's group until now, or nil.
local function pruneMembers(members, log, seed, previous)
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
    if not hasEventInWindow(log, member) then
      redis.call('ZREM', members, member)
    end
  end
  if previous and not isStored(log, itemIn(previous)) then
    redis.call('ZREM', members, previous)
  end
end
