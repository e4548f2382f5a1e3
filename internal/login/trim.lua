-- Removes the members of `list` that are older than `life` (ms), and defines `now` (µs) and `add`. A Redis
-- that is out of memory accepts the removal, and after it the script's other writes.

local time = redis.call('TIME')
local now = time[1] * 1000000 + time[2]
redis.call('ZREMRANGEBYSCORE', list, '-inf', string.format('%.0f', now - life * 1000))

local function add(member)
  redis.call('ZADD', list, string.format('%.0f', now), member)
  redis.call('PEXPIRE', list, life)
end
