-- Adds items that wait for their turn. One that is already waiting gets the better of the two ranks.
--
-- KEYS  1 items   2 index   3 the flows' names, which is optional
-- ARGV  a member, its score, and its bucket with its flow's name or '', …
-- Returns {the number of items, a member that is claimed or postponed and so was not added, …}.

--#include index.lua score.lua redisx/lifetime.lua
--#settings LIFE INDEXED_LIFE FIRST_BUCKET PERIOD_DIGITS

local MOST_PROBES = 16
local flows = KEYS[3]
local members, scores, names = {}, {}, {}
local first = redis.call('EXISTS', items) == 0
local owners = {} -- by bucket

-- Gives a flow a bucket, and returns false if another flow has it.
local function claim(flow, bucket)
  if owners[bucket] == nil then
    owners[bucket] = flows and not first and redis.call('HGET', flows, bucket)
  end
  if not owners[bucket] then
    owners[bucket] = flow
    names[#names + 1] = bucket
    names[#names + 1] = flow
  end
  return owners[bucket] == flow
end

for i = 1, #ARGV, 3 do
  local member, score, name = ARGV[i], ARGV[i + 1], ARGV[i + 2]
  local bucket, flow = string.match(name, '^(%d+)(.*)')
  for _ = 1, bucket and MOST_PROBES or 0 do
    if claim(flow, bucket) then
      break
    end
    bucket = string.format('%d', FIRST_BUCKET + (bucket + 1) % FIRST_BUCKET)
    score = waitingScore(rankOf(score), bucket, string.sub(score, -PERIOD_DIGITS))
  end
  if not scores[member] then
    members[#members + 1] = member
  end
  if not scores[member] or tonumber(score) < tonumber(scores[member]) then
    scores[member] = score
  end
end

local reply = { '0' }
local added, entries = {}, {} -- arguments of ZADD, for the items and the index
local stored = redis.call('ZMSCORE', items, unpack(members))
for i, member in ipairs(members) do
  local before = stored[i] and tonumber(stored[i])
  if before and not isWaiting(before) then
    reply[#reply + 1] = member
  elseif not before or tonumber(scores[member]) < before then
    table.insert(added, scores[member])
    table.insert(added, member)
  end
  if not before then
    table.insert(entries, '0')
    table.insert(entries, entryOf(member))
  end
end
if #reply > #members then
  return reply
end

local indexed = index and (first or complete())
if added[1] then
  redis.call('ZADD', items, unpack(added))
end
if indexed and first then
  redis.call('UNLINK', index, flows or index)
end
if flows and names[1] and redis.call('HSET', flows, unpack(names)) > 0 then
  redis.call('PEXPIRE', flows, first and INDEXED_LIFE or longerLife(flows, INDEXED_LIFE))
end

-- An entry that is there without its item stands for the unindexed ones that have replaced it.
if indexed and (#entries == 0 or redis.call('ZADD', index, unpack(entries)) == #entries / 2) then
  redis.call('PEXPIRE', index, longerLife(index, INDEXED_LIFE))
  redis.call('PEXPIRE', items, longerLife(items, INDEXED_LIFE))
elseif redis.call('PTTL', items) <= INDEXED_LIFE then
  redis.call('PEXPIRE', items, LIFE)
elseif index then -- the clock is behind, so a shorter life would end the queue when the clock is corrected
  redis.call('UNLINK', index)
end

reply[1] = string.format('%d', redis.call('ZCARD', items))
return reply
