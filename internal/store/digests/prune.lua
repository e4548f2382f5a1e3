-- Bounds the members of a user's windows. One is needed while its notification is in the log, or while its group has an
-- event in that window: a channel may still retry the digest, or report on it.

--#include inbox/digits.lua

local FEW_MEMBERS = 64
local STEP = 8 -- members before the log's start that one call checks

local function itemIn(member) return string.match(member, '^%S+ %d+ (%d+)') end

local function isStored(log, id) return redis.call('XRANGE', log, id .. '-0', id .. '-0')[1] end

-- Reads the notes that inbox/owed.lua describes. While the slot migrates, a missing key is an error.
local function hasEventInWindow(log, member)
  local channel, window, origin = string.match(member, '^(%S+) (%d+) %d+ %S+ (%d+)$')
  local changes = string.sub(log, 1, -#'log' - 1) .. 'changes' -- undeclared, but in the log's slot
  local score = origin and redis.pcall('ZSCORE', changes, 'o' .. origin)
  if type(score) ~= 'string' then
    return type(score) == 'table'
  end

  local records = table.concat(redis.call('ZRANGEBYSCORE', changes, score, score))
  return string.find(records, channel .. '@' .. window .. '%D') ~= nil
end

-- Returns a group's newest member before id in the window of that name, if any.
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

-- Most members leave at the log's start. Those that were recalled or replaced are found by sampling more members than a
-- call adds. previous is the member that has stood for the new one's group until now, if any.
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
    local from = random(3, older) -- so that those which stay do not hide the others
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
