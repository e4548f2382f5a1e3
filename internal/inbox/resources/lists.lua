-- Functions that write the index of the resources ("things") that notifications are about (resources.go). Each resource
-- has a list of the users and broadcasts that may have a notification about it. Each user has a reverse list of
-- resources.
--
-- Every list is a sorted set, and its scores are times. A score is never earlier than the newest notification that
-- links the resource with the user or broadcast.

--#include inbox/clock.lua
--#settings RETENTION KEEP_BESIDE_LOG SWEEP_MARGIN

-- Returns the score for a notification that is published at `time`, in Unix ms. Time is divided into periods, and the
-- score is the end of the period that contains `time`. If the retention is under eight days, a period is about an
-- eighth of it. Otherwise a period is one day. Publishes in the same period get the same score, so only the first one
-- for each user and resource has to write.
local function scoreFor(time)
  local period = RETENTION < 8 * 86400000 and (RETENTION - RETENTION % 8) / 8 + 1 or 86400000
  return time - time % period + period
end

-- Adds `member` to the list `key`, or raises its score. Returns false if it already had that score or a higher one.
local function addMember(key, member, score, fraction)
  return redis.call('ZADD', key, 'GT', 'CH', string.format('%d', score) .. (fraction or ''), member) == 1
end

-- Makes the list `key` last until `life` ms after the time `score`, and returns true. If the list would expire at most
-- a second before that time, or later, the function changes nothing and returns false. When it extends an existing
-- expiry, it also removes the members whose scores are at least `forgetAfter` ms in the past.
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

-- Adds the resource `thing` to the user's list of resources, which is `key`. Erasing a user relies on this list to find
-- the resources whose own lists contain the user. So `thing` must stay in the user's list for as long as the user stays
-- in the resource's list.
--
-- That can be about twice the retention, because outdated users are removed from a resource's list only when a write
-- extends the list's expiry. Without such a write, the whole list usually expires within one more retention period. The
-- daily sweep (Store.Sweep) removes what remains.
local function noteThing(key, thing, score)
  if addMember(key, thing, score) then
    local life = KEEP_BESIDE_LOG + 0
    keepList(key, score, life + SWEEP_MARGIN, 2 * life + SWEEP_MARGIN)
  end
end

-- Adds `member`, which is a user or a broadcast, to the list of one resource in one workspace. `members` is the key of
-- that list. For a broadcast, `fraction` holds decimals that are appended to the score. They are a hash of the
-- broadcast's field `ref` (ref.go).
--
-- `workspaces` is the key of a second list, of the workspaces that have a resource with the same name. Whenever the
-- first list's expiry is set or extended, `workspace`, which is the workspace's hash, is added to the second list.
local function joinThing(members, workspaces, workspace, member, score, fraction)
  local life = KEEP_BESIDE_LOG + 0
  if addMember(members, member, score, fraction) and keepList(members, score, life, life) then
    addMember(workspaces, workspace, score)
    keepList(workspaces, score, life, life)
  end
end
