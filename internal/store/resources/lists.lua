-- Functions that write the lists of resources ("things") that resources.go describes. Each list is a sorted set. A
-- member's score is a time that is not earlier than the member's newest notification about the resource.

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

-- Makes the list `key` last until `life` ms after the time `score`. If the list already lasts that long, or at most a
-- second less, it changes nothing and returns false. Otherwise it sets the expiry and returns true. If it replaces an
-- earlier expiry, it also removes the members whose scores are at least `forgetAfter` ms in the past.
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

-- Adds the resource `thing` to the user's list of resources, which is `key`. When the user is erased, that list tells
-- which resources still list the user. So the entry must last for as long as the resource lists the user.
--
-- That can be about two retentions. A resource's list removes its outdated users only when a write extends the list's
-- expiry. If no write does, the list usually expires within a second retention. The daily sweep (Store.Sweep) removes
-- what remains.
local function noteThing(key, thing, score)
  if addMember(key, thing, score) then
    local life = KEEP_BESIDE_LOG + 0
    keepList(key, score, life + SWEEP_MARGIN, 2 * life + SWEEP_MARGIN)
  end
end

-- Adds `member`, which is a user or a broadcast, to the list of one resource in one workspace. `members` is the key of
-- that list. For a broadcast, `fraction` holds the decimals that are appended to the score (ref.go).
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
