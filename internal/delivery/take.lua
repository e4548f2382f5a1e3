-- Puts postponed items whose time has come back in line, and claims items for a lease. The best rank goes first, and
-- its flows take turns. After nine urgent items in a row, one turn goes to the other ranks. Below the urgent ranks,
-- every tenth turn goes to the flows of the lower ones.
--
-- KEYS  1 items   2 the index, only if each user's items must be taken oldest first
-- ARGV  1 lease, ms   2 maximum items   3 the rotation that the last call has returned, or ''
--       4 for a probe: the score of an item that it should differ from, else ''
-- Returns {time in ms, time at which the next item is due or '', rotation, member, score, …}.

--#include flow.lua index.lua
--#settings FIRST_ORDINARY DOUBTED

local call, lease, most, suspect = redis.call, ARGV[1], tonumber(ARGV[2]), ARGV[4]
local t = call('TIME')
local now = t[1] * 1000 + math.floor(t[2] / 1000)
local answer = { string.format('%.0f', now), '', '' }

call('ZREM', items, '') -- removes nothing, but a full Redis accepts ZADD only after a deletion
local back = call('ZRANGEBYSCORE', items, POSTPONED_START, string.format('(%.0f', now + 1), 'WITHSCORES', 'LIMIT', 0, 256)
for i = 1, #back, 2 do
  local member, score = back[i], back[i + 1]
  local added, bucket = parseMember(member)
  call('ZADD', items, waitingScore(rankOf(score), bucket, added), member)
end

-- The rotation is the number of turns, and for each rank and for 'lower' the end of the flow that was served last.
-- Under 'run' it has the number of urgent items that were taken in a row.
local turns = tonumber(string.match(ARGV[3], '^%d+') or '0')
local served = {}
for ranks, score in string.gmatch(ARGV[3], ' (%w+)=(%S+)') do
  served[ranks] = score
end

local run = tonumber(served.run or '0')

local function serve(ranks, member, score)
  local _, highest = boundsOf(score)
  served[ranks] = highest
  return member, score
end

local function nextBelow(rank)
  local member, score
  if served.lower and rankOf(served.lower) > rank then
    member, score = firstIn(items, '(' .. served.lower, '(' .. DOUBTED)
  end
  if not member then
    member, score = firstIn(items, rank + 1, '(' .. DOUBTED)
  end
  if member then
    return serve('lower', member, score)
  end
end

local function hasSecondUrgent()
  local score = call('ZRANGE', items, 1, 1, 'WITHSCORES')[2]
  return score and isWaiting(score) and rankOf(score) < FIRST_ORDINARY
end

-- Returns the item whose turn it is, given the first in line.
local function nextInTurn(head, headScore)
  local rank = rankOf(headScore)
  local member, score

  -- In a long run of urgent items, the fifth turn goes to the urgent copies of broadcasts, and the tenth to the others.
  if rank < FIRST_ORDINARY then
    run = (run + 1) % 10
    if run == 0 and hasSecondUrgent() then
      member, score = firstIn(items, FIRST_ORDINARY, '(' .. DOUBTED)
    elseif run == 5 then
      member, score = firstIn(items, rank + 1, '(' .. FIRST_ORDINARY)
    end
  end
  if member then
    head, headScore, rank = member, score, rankOf(score)
    member = nil
  end

  if rank >= FIRST_ORDINARY then
    turns = (turns + 1) % 10
    if turns == 0 then
      member, score = nextBelow(rank)
    end
  end
  if member then
    return member, score
  end

  local own = string.format('%d', rank)
  if served[own] then
    member, score = firstIn(items, '(' .. served[own], '(' .. (rank + 1))
  end
  return serve(own, member or head, score or headScore)
end

-- Returns an item of another flow, or else the suspect's newest, which is the likeliest to be of another broadcast.
local function nextProbe(head, headScore)
  local lowest, highest = boundsOf(suspect)
  if tonumber(headScore) < tonumber(lowest) then
    return head, headScore
  end

  local member, score = firstIn(items, '(' .. highest, '(' .. DOUBTED)
  if not member then
    member, score = lastIn(items, lowest, highest)
  end
  return member or head, score or headScore
end

for taken = 0, most do
  local head = call('ZRANGE', items, 0, 0, 'WITHSCORES')
  answer[2] = head[2] or ''
  local anyWaits = head[1] and isWaiting(head[2])
  if not anyWaits or rankOf(head[2]) >= FIRST_ORDINARY then
    run = 0
  end
  if taken == most or not anyWaits then
    break
  end

  local choose = suspect == '' and nextInTurn or nextProbe
  local member, score = choose(head[1], head[2])
  if index then
    local earlier, earlierScore = earlierItem(member, true)
    member, score = earlier or member, earlierScore or score
  end
  call('ZADD', items, postponedScore(rankOf(score), now + lease), member)
  answer[#answer + 1] = member
  answer[#answer + 1] = digitsOf(score)
end

served.run = string.format('%d', run)
answer[3] = string.format('%d', turns)
for ranks, score in pairs(served) do
  answer[3] = answer[3] .. ' ' .. ranks .. '=' .. score
end
return answer
