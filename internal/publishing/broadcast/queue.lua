-- What the scripts of one broadcast share.
--
-- KEYS  job, pages, due, open, lines, live, excepting, finished, leaving, absent (keys.go)
-- ARGV  1 its id

--#include clock.lua redisx/lifetime.lua
--#settings KEEP CHANNEL TOPICS EVERYONE MAX_FINISHED CLUSTER SINGLE

local job, pages, due, open, lines, live = KEYS[1], KEYS[2], KEYS[3], KEYS[4], KEYS[5], KEYS[6]
local excepting, finished, id = KEYS[7], KEYS[8], ARGV[1]

-- Returns the fields of the job that scripts act on (record.go), false for a missing one.
local function load()
  local names = { 'mode', 'topics', 'begun', 'place', 'rev', 'applied', 'recalled', 'sent', 'page' }
  local values, j = redis.call('HMGET', job, unpack(names)), {}
  for i, name in ipairs(names) do
    j[name] = values[i] ~= '' and values[i]
  end
  return j
end

-- Returns the id of the first job that has members of a topic left to visit.
local function firstOf(topic)
  local entry = redis.call('ZRANGE', lines, '[' .. topic .. '\n', '(' .. topic .. '\v', 'BYLEX', 'LIMIT', 0, 1)[1]
  return entry and string.match(entry, '%w+$')
end

-- Returns whether no other job is ahead in the job's lines.
local function isFirst(j)
  for topic in string.gmatch(j.topics, '[^\n]+') do
    if (firstOf(topic) or id) ~= id then
      return false
    end
  end
  return true
end

-- Lets the jobs run that wait for this one, and returns whether there are any. One that waits for another topic
-- too finds that out itself.
local function leaveLines(j)
  local awaited = false
  for topic in string.gmatch(j.place and j.topics or '', '[^\n]+') do
    redis.call('ZREM', lines, topic .. '\n' .. j.place .. ' ' .. id)
    local following = firstOf(topic)
    if following then
      redis.call('ZADD', due, 'NX', digits(now), following)
      awaited = true
    end
  end
  return awaited
end

-- Returns the place after all unfinished jobs.
local function nextPlace()
  return string.format('%016d', (redis.call('ZRANGE', open, -1, -1, 'WITHSCORES')[2] or 0) + 1)
end

-- Lists the job as unfinished, by default after all others.
local function enqueue(place)
  redis.call('ZADD', open, string.match(place or nextPlace(), '[1-9]%d*'), id)
end

local function joinLines(j)
  enqueue(j.place)
  for topic in string.gmatch(j.topics, '[^\n]+') do
    redis.call('ZADD', lines, 0, topic .. '\n' .. j.place .. ' ' .. id)
  end
end

-- What a finished job does not need, and the values that mean the same as none.
local SPENT = {
  message = true, draft = true, audience = true, cursor = true, fixed = true, fixing = true, lasts = true, largest = true,
  place = true, finished = true,
}
local BLANK = { [''] = true, ['0'] = true }

-- Writes the record anew, as finished. Redis never gives a hash that has had a long value its compact encoding
-- back, which takes a quarter of the memory.
local function compact()
  local fields, kept = redis.call('HGETALL', job), { 'finished', digits(now) }
  for i = 1, #fields, 2 do
    if not SPENT[fields[i]] and (fields[i] == 'topics' or fields[i] == 'kind' or not BLANK[fields[i + 1]]) then
      kept[#kept + 1], kept[#kept + 2] = fields[i], fields[i + 1]
    end
  end
  redis.call('DEL', job)
  redis.call('HSET', job, unpack(kept))
end

-- Unlists the oldest finished broadcasts whose records have expired. An id does not tell: a delay or an edit
-- makes the record last longer.
local function unlistExpired()
  local prefix = string.sub(job, 1, -#id - 1)
  for _, oldest in ipairs(redis.call('ZRANGE', finished, 0, 7)) do
    if redis.pcall('EXISTS', prefix .. oldest) ~= 0 then
      return
    end
    redis.call('ZREM', finished, oldest)
  end
end

local function finish(j)
  local life = longerLife(job, KEEP) -- compact removes the expiry
  redis.call('ZREM', due, id)
  redis.call('ZREM', open, id)
  if j.mode ~= EVERYONE then
    compact()
    redis.call('ZREM', excepting, id)
  else
    redis.call('HSET', job, 'finished', digits(now))
  end
  redis.call('PEXPIRE', job, life)
  redis.call('PEXPIRE', pages, life)
  redis.call('ZADD', finished, 0, id)
  redis.call('ZREMRANGEBYRANK', finished, 0, digits(-MAX_FINISHED - 1))
  redis.call('PEXPIRE', finished, longerLife(finished, KEEP))
  if CLUSTER then
    local leaving = KEYS[9]
    redis.call('ZADD', leaving, digits(now), id)
    redis.call('PEXPIRE', leaving, longerLife(leaving, KEEP))
  end
  if SINGLE then -- on a Cluster a missing record may have moved, so only listings unlist it
    unlistExpired()
  end
end

-- Sends an ephemeral broadcast to all nodes; ephemeral.go reads it.
local function announce(audience, draft, message)
  redis.call('PUBLISH', CHANNEL, id .. ' ' .. digits(now) .. ' ' .. audience .. '\n' .. draft .. message)
end

-- Has the broadcast in a zset until a time.
local function list(key, ends)
  redis.call('ZREMRANGEBYSCORE', key, '-inf', digits(now))
  redis.call('ZADD', key, digits(ends), id)
  redis.call('PEXPIREAT', key, digits(redis.call('ZRANGE', key, -1, -1, 'WITHSCORES')[2] + 1000))
end

-- Lists a broadcast to everyone that begins at a time. A scheduled one is listed too, so that it counts.
local function keepLive(begins) list(live, begins + redis.call('HGET', job, 'lasts')) end

-- Begins a broadcast whose time has come. Returns whether it is a job now; the other modes are finished.
local function begin(j)
  redis.call('HSET', job, 'begun', digits(now))
  if j.mode == TOPICS then
    j.place = nextPlace()
    redis.call('HSET', job, 'place', j.place)
    joinLines(j)
    return true
  elseif j.mode == EVERYONE then
    keepLive(now)
    finish(j)
    redis.call('PUBLISH', CHANNEL, '')
  else
    local parts = redis.call('HMGET', job, 'audience', 'draft', 'message')
    finish(j)
    announce(unpack(parts))
  end
  return false
end
