-- Returns what describe does of the newest item of a group whose fallback is due, and lets the group's next
-- event plan another. Both happen in one step, so that each event is covered by one fallback, however busy the
-- group is. id is that of the event that has planned the fallback.

--#include describe.lua
--#settings GROUP WIDTH
--#fields id

local op = rowAt(1)
local score = redis.call('ZSCORE', op.changes, 'f' .. op.id)
if not score then
  return {}
end
local item, waiting = score - GROUP * WIDTH, 'w' .. op.id .. ' '
for _, member in ipairs(redis.call('ZRANGEBYSCORE', op.changes, span(GROUP, item, item))) do
  if string.sub(member, 1, #waiting) == waiting then
    redis.call('ZREM', op.changes, member)
  end
end
return describe(op, item)
