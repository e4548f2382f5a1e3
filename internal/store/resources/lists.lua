-- Functions that write the lists of resources ("things") that resources.go describes. Each list is a sorted set. A
-- member's score is a time that is not earlier than the member's newest notification about the resource.

--#include inbox/clock.lua
--#settings RETENTION KEEP_BESIDE_LOG SWEEP_MARGIN

-- Rounds a time up to the next day, or to the next eighth of a retention that is under eight days. Most publishes then
-- find their score already stored, and write nothing.
local function scoreFor(time)
  local period = RETENTION < 8 * 86400000 and (RETENTION - RETENTION % 8) / 8 + 1 or 86400000
  return time - time % period + period
end

-- Adds a member or raises its score. Returns false if the member already had that score or a higher one.
local function addMember(key, member, score, fraction)
  return redis.call('ZADD', key, 'GT', 'CH', string.format('%d', score) .. (fraction or ''), member) == 1
end

-- Extends a list, so that it lasts until life ms after score. If it does, it also removes the members that are older
-- than forgetAfter ms, and returns true. Returns false if the list lasts long enough already.
local function keepList(key, score, life, forgetAfter)
  local left, needed = redis.call('PTTL', key), score + life - now
  if left >= needed - 1000 then
    return false
  end

  redis.call('PEXPIRE', key, string.format('%d', needed))
  if left > 0 then
    redis.call('ZREMRANGEBYSCORE', key, '-inf', string.format('%d', now - forgetAfter))
  end
  return true
end

-- Adds a resource to a user's reverse list. The entry must outlast the user's entry in the resource's list, so that an
-- erasure can find that. The resource's list drops the user at its first write after the retention. Without a write, it
-- expires within a second retention, or a sweep cleans it.
local function noteThing(key, thing, score)
  if addMember(key, thing, score) then
    local life = KEEP_BESIDE_LOG + 0
    keepList(key, score, life + SWEEP_MARGIN, 2 * life + SWEEP_MARGIN)
  end
end

-- Adds a user or a broadcast to the list members, which is for one resource in one workspace. It also adds workspace,
-- the workspace's hash, to the resource's list workspaces. fraction is appended to a broadcast's score (ref.go).
local function joinThing(members, workspaces, workspace, member, score, fraction)
  local life = KEEP_BESIDE_LOG + 0
  if addMember(members, member, score, fraction) and keepList(members, score, life, life) then
    addMember(workspaces, workspace, score)
    keepList(workspaces, score, life, life)
  end
end
