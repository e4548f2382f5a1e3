-- Removes a user from those who have a copy of a broadcast.
--
-- KEYS  1 pages
-- ARGV  1 user id

local pages, user = KEYS[1], ARGV[1]

local page = redis.call('ZREVRANGEBYLEX', pages, '(' .. user .. '\v', '-', 'LIMIT', 0, 1)[1]
local framed = '\n' .. (page or '') .. '\n'
local from, to = string.find(framed, '\n' .. user .. '\n', 1, true)
if from then
  local rest = string.sub(string.sub(framed, 1, from - 1) .. string.sub(framed, to), 2, -2)
  if rest ~= '' then
    redis.call('ZREM', pages, '') -- as in claim.lua
    redis.call('ZADD', pages, 0, rest)
  end
  redis.call('ZREM', pages, page)
end
return 0
