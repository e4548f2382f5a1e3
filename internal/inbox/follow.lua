-- Returns the newest item of a group whose fallback is due, and lets the group's next event plan another.
-- Both happen in one step, so that each event is covered by one fallback, however busy the group is.
--
-- KEYS and ARGV are as in get.lua. The id is that of the event that has planned the fallback.
-- Returns what get.lua does.

--#settings GROUP WIDTH

local score = redis.call('ZSCORE', KEYS[5], 'f' .. ARGV[4])
if not score then
  return {}
end
local waiting, at = 'w' .. ARGV[4] .. ' ', string.format('%d', score + 0)
for _, member in ipairs(redis.call('ZRANGEBYSCORE', KEYS[5], at, at)) do
  if string.sub(member, 1, #waiting) == waiting then
    redis.call('ZREM', KEYS[5], member)
  end
end

local ARGV = { ARGV[1], ARGV[2], ARGV[3], string.format('%d', score - GROUP * WIDTH) }
--#include get.lua
