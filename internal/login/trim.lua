-- Removes the members of `list` that are older than `life`, and defines `now` and `add`. A Redis that
-- is out of memory accepts the removal, and after it the script's other writes.

local time = redis.call('TIME')
local now = time[1] * 1000 + math.floor(time[2] / 1000)
redis.call('ZREMRANGEBYSCORE', list, '-inf', string.format('%.0f', now - life))

local function add(member)
  redis.call('ZADD', list, string.format('%.0f', now), member)
  redis.call('PEXPIRE', list, life)
end
