-- Returns what viewGroup does of a group whose fallback is due, and lets the group's next event plan another. Both
-- happen in one step, so that each event is covered by one fallback, however busy the group is. id is that of the
-- event that has planned the fallback.

--#include groupview.lua
--#settings GROUP PLANS WIDTH
--#fields id

local op = rowAt(1)
local function scoreOf(member) return redis.call('ZSCORE', op.changes, member) end

local score, item = scoreOf('f' .. op.id), nil
if score then
  item = score - GROUP * WIDTH
else
  local earlier = scoreOf('1o' .. op.id) or scoreOf('1d' .. op.id)
  item = earlier and itemOf(op, digits(earlier - PLANS * WIDTH))
end
if not item then
  return {}
end

local function due(event)
  if plannerOf(event) == op.id + 0 and string.sub(event, -1) == '!' then
    return string.sub(event, 1, -2)
  end
  return event
end

local waiting = 'w' .. op.id .. ' '
for _, member in ipairs(redis.call('ZRANGEBYSCORE', op.changes, span(GROUP, item, item))) do
  if string.sub(member, 1, #waiting) == waiting then
    redis.call('ZREM', op.changes, member)
  elseif string.sub(member, 1, 1) == 'o' then
    rewriteEvents(op.changes, string.sub(member, 2), due)
  end
end
return viewGroup(op, item)
