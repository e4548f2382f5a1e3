-- Stores the progress of a job, and renews or ends its lease.
--
-- KEYS  1 to 10 as in queue.lua, then job and pages of each follower (followers.go)
-- ARGV  1 its id
--       2 the token of the lease
--       3 '' to renew the lease, or the ms after which any node may continue
--       then the progress of the job, and of each follower:
--         its id
--         the revision that the caller knows
--         pages of users who have a copy now, with '\v' between them
--         how many fields and values to set, and those
-- Returns 'held' with the new token, the number of followers whose progress is stored, and the whole record if it
-- has another revision; 'finished' if it is, and no job has waited for it; 'ended' if the caller has nothing more
-- to do for another reason; or 'lost' if another node has the job.

--#include queue.lua
--#settings LEASE

-- Returns a function that returns the next value of a list with each call.
local function reader(list, skipped)
  local at = skipped
  return function()
    at = at + 1
    return list[at]
  end
end

-- Both begin after what belongs to queue.lua.
local nextKey = reader(KEYS, 10)
local nextArg = reader(ARGV, 1)

-- Returns the next job's progress, or nil after the last.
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

-- Stores a job's progress, also in its loaded record j.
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

-- Stores the followers' progress, up to the first that has changed or no longer waits. Returns for how many.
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
redis.call('HDEL', job, '') -- after this write a full Redis accepts the others, so a job can pause or be recalled
local j = load()
if not j.mode then -- it has expired or was deleted, and must not block its topics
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
  if not j.page then -- it has no copies yet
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
