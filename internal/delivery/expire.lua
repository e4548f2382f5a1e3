-- Removes the waiting items that are too old from a page of the queue. Scores do not sort by age, so calls page through it.
--
-- KEYS  items
-- ARGV  1 the age, ms   2 the index at which the page begins
-- Returns {how many, the index of the next page or 0}.

--#include flow.lua

local PAGE = 1000
local items, age, start = KEYS[1], tonumber(ARGV[1]), tonumber(ARGV[2])
local before = redis.call('TIME')[1] * 1000 - age

local page = redis.call('ZRANGE', items, start, start + PAGE - 1, 'WITHSCORES')
local old = {}
for i = 1, #page, 2 do
  local added = parseMember(page[i])
  if tonumber(added) <= before and isWaiting(page[i + 1]) then
    old[#old + 1] = page[i]
  end
end

local removed = #old > 0 and redis.call('ZREM', items, unpack(old)) or 0
return { removed, #page == 2 * PAGE and start + PAGE - removed or 0 }
