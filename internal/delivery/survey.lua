-- Describes the first flows in line, and those of the rest that samples meet: all with over 1% of the waiting items.
--
-- KEYS  items
-- Returns {time in ms, a flow's score, its items, its oldest member, its newest member, …}.

--#include flow.lua

local WALKED, SAMPLES = 50, 100
local items = KEYS[1]
local t = redis.call('TIME')
local reply = { string.format('%.0f', t[1] * 1000 + math.floor(t[2] / 1000)) }
local seen = {}

-- Returns the end of the flow.
local function describe(score)
  local lowest, highest = boundsOf(score)
  if not seen[highest] then
    seen[highest] = true
    reply[#reply + 1] = digitsOf(score)
    reply[#reply + 1] = string.format('%d', redis.call('ZCOUNT', items, lowest, highest))
    reply[#reply + 1] = firstIn(items, lowest, highest)
    reply[#reply + 1] = lastIn(items, lowest, highest)
  end
  return highest
end

local after = '-inf'
for _ = 1, WALKED do
  local _, score = firstIn(items, after, WAITING_END)
  if not score then
    return reply
  end
  after = '(' .. describe(score)
end

local waiting = redis.call('ZCOUNT', items, '-inf', WAITING_END)
for i = 1, SAMPLES do
  local index = string.format('%d', math.floor((waiting - 1) * i / SAMPLES))
  describe(redis.call('ZRANGE', items, index, index, 'WITHSCORES')[2])
end
return reply
