-- Ends a job that has begun, so that no further member gets a copy. The copies that exist stay.
--
-- KEYS  as in queue.lua
-- ARGV  1 its id
-- Returns 'halted'.

--#include queue.lua

local j = load()
if not j.place then
  return reply('halted')
end

leaveLines(j)
redis.call('HDEL', job, 'page', 'place')
redis.call('HSET', job, 'sent', '1')
if j.page then -- some of its members may have a copy, which edits and recalls must find
  redis.call('ZADD', pages, 0, j.page)
end

if j.applied == j.rev then
  finish(j)
else
  redis.call('ZADD', due, digits(now), id)
end
return reply('halted')
