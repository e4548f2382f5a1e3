-- Stores the progress of a job, which is the work of giving each recipient of a broadcast a copy. It also stores the
-- progress of the job's followers, which are other jobs that are sent in one batch with it (followers.go). It then
-- renews or ends the caller's lease on the job.
--
-- KEYS  1 to 10 as in queue.lua, and then the record and the pages of each follower
-- ARGV  1 the job's ID
--       2 the lease's token
--       3 '' to renew the lease. Any other value ends the lease, and is the delay in ms after which any node may
--         continue the job.
--       4… the progress of the job, and then of each follower. Each consists of:
--            the job's ID
--            the broadcast's revision, as the caller last read it. An edit or a recall raises the revision.
--            the pages of users who now have a copy, separated by '\v'. A page holds one or more user IDs (step.go).
--            the number of arguments that follow, and then fields and values to set in the record
--
-- The reply begins with one of these words:
--
--   held      The lease is renewed. The reply also has the new token, and the number of followers whose progress was
--             stored. If the job's revision differs from the caller's, the record's fields and values come last.
--   finished  The job is finished, and no other job was waiting for it.
--   ended     The caller has nothing more to do for this job, for any other reason.
--   lost      The caller no longer has the lease.

--#include queue.lua
--#settings LEASE

-- Returns a function that returns the next value of `list` on each call, beginning at index `skipped` + 1.
local function reader(list, skipped)
  local at = skipped
  return function()
    at = at + 1
    return list[at]
  end
end

-- queue.lua uses the first ten keys and the first argument.
local nextKey = reader(KEYS, 10)
local nextArg = reader(ARGV, 1)

-- Parses the next job's progress from ARGV. Returns nil after the last job.
local function nextProgress()
  local progress = { id = nextArg() }
  if not progress.id then
    return nil
  end

  progress.rev = nextArg()
  progress.served = nextArg()
  progress.changes = {}
  for i = 1, tonumber(nextArg()) do
    progress.changes[i] = nextArg()
  end
  return progress
end

local token = nextArg()
local pause = nextArg()
local own = nextProgress()

-- Stores a job's progress in Redis, and applies the same changes to `j`, the in-memory copy of the job's record.
local function storeProgress(j, progress)
  local changes = progress.changes
  if changes[1] then
    redis.call('HSET', job, unpack(changes))
  end
  for i = 1, #changes, 2 do
    local field, value = changes[i], changes[i + 1]
    j[field] = value ~= '' and value
  end

  local served = {}
  for page in string.gmatch(progress.served, '[^\v]+') do
    served[#served + 1] = '0'
    served[#served + 1] = page
  end
  if served[1] then
    redis.call('ZADD', pages, unpack(served))
  end
end

-- Stores the followers' progress, and returns the number of followers for which it did so. It stops at the first
-- follower that has a new revision or is no longer waiting in its topics' queues.
--
-- The functions of queue.lua act on the variables `job`, `pages` and `id`. So this function points those variables at
-- each follower in turn, and restores them at the end.
local function storeFollowers()
  local stored = 0
  for progress in nextProgress do
    job = nextKey()
    pages = nextKey()
    id = progress.id

    local follower = load()
    if not follower.place or follower.rev ~= progress.rev or redis.call('ZSCORE', due, id) then
      break
    end

    storeProgress(follower, progress)
    if follower.sent then
      leaveLines(follower)
      finish(follower)
    end
    stored = stored + 1
  end

  job, pages, id = KEYS[1], KEYS[2], ARGV[1]
  return stored
end

if tonumber(redis.call('ZSCORE', due, id) or 0) ~= token + 0 then
  return reply('lost')
end
-- This HDEL removes nothing. It is here because a full Redis accepts the following writes only if the script has
-- already run a write command. A job must be able to pause, or to finish a recall, even if Redis is full.
redis.call('HDEL', job, '')
local j = load()
if not j.mode then
  -- The record has expired or was deleted. Take the job out of its topics' queues, so that it does not block them.
  for _, entry in ipairs(redis.call('ZRANGE', lines, 0, -1)) do
    local topic, place, owner = string.match(entry, '^(.*)\n(%d+) (%w+)$')
    if owner == id then
      leaveLines({ topics = topic, place = place })
    end
  end
  redis.call('ZREM', due, id)
  redis.call('ZREM', open, id)
  return reply('ended')
end

local followers = storeFollowers()
storeProgress(j, own)

if not j.begun and not begin(j) then
  return reply('ended')
end
if j.sent or j.recalled then
  local awaited = leaveLines(j)
  if not j.page and j.applied == j.rev then
    finish(j)
    return reply(awaited and 'ended' or 'finished')
  end
  redis.call('HDEL', job, 'place')
elseif own.rev ~= j.rev and not isFirst(j) then
  if not j.page then
    -- No user has a copy yet, so the new revision has nothing to change.
    redis.call('HSET', job, 'applied', j.rev)
  end
  redis.call('ZREM', due, id)
  return reply('ended')
end
if pause ~= '' then
  redis.call('ZADD', due, digits(now + pause), id)
  return reply('ended')
end
token = digits(now + LEASE)
redis.call('ZADD', due, token, id)
return reply('held', token, digits(followers), unpack(own.rev ~= j.rev and redis.call('HGETALL', job) or {}))
