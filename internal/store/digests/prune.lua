-- Bounds the members of a user's windows. One is needed while its notification is in the log, or while its group has an
-- event that the window's digest has listed: a channel may still retry that digest, or report on it.

--#include inbox/digits.lua

local FEW_MEMBERS = 64

local function isStored(log, id) return redis.call('XRANGE', log, id .. '-0', id .. '-0')[1] end

-- Reads the notes that inbox/owed.lua describes. While the slot migrates, a missing key is an error.
local function hasListedEvent(log, member)
  local channel, window, origin = string.match(member, '^(%S+) (%d+) %d+ %S+ (%d+)$')
  local changes = string.sub(log, 1, -#'log' - 1) .. 'changes' -- undeclared, but in the log's slot
  local score = origin and redis.pcall('ZSCORE', changes, 'o' .. origin)
  if type(score) ~= 'string' then
    return type(score) == 'table'
  end

  local records = table.concat(redis.call('ZRANGEBYSCORE', changes, score, score))
  return string.find(records, channel .. '@' .. window .. '%??;') ~= nil
end

-- Most members leave at the log's start. Those that were recalled or replaced are found by sampling more members than a
-- call adds.
local function pruneMembers(members, log, seed)
  local count = redis.call('ZCARD', members)
  if count <= FEW_MEMBERS then
    return
  end

  local oldest = string.match(redis.call('XRANGE', log, '-', '+', 'COUNT', '1')[1][1], '^%d+')
  local gone = redis.call('ZRANGEBYSCORE', members, '-inf', '(' .. oldest, 'LIMIT', '0', '16')

  local hash = redis.sha1hex(seed)
  for i = 0, 2 do
    local rank = digits(tonumber(string.sub(hash, 6 * i + 1, 6 * i + 6), 16) % count)
    local member = redis.call('ZRANGE', members, rank, rank)[1]
    if not isStored(log, string.match(member, '^%S+ %d+ (%d+)')) then
      gone[#gone + 1] = member
    end
  end

  for _, member in ipairs(gone) do
    if not hasListedEvent(log, member) then
      redis.call('ZREM', members, member)
    end
  end
end
