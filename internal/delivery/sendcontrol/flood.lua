-- Decides whether a message, such as an email, is within a user's flood limit (flood.go), and counts the message if so.
-- The limit applies within a sliding time window, to the user's messages that have the same source (workspace and kind)
-- and the same channel. If the same message is admitted again, it still counts only once, but from the time of this
-- call. The script works in a full Redis.
--
-- KEYS  1 the sorted set of the user's recent messages
-- ARGV  1 the message's member in that set (MessageKey)   2 the limit   3 the window's length, ms
-- Returns 1 if the message may be sent, and otherwise 0.

--#include redisx/lifetime.lua

local emails, member, limit, window = KEYS[1], ARGV[1], tonumber(ARGV[2]), ARGV[3]
local t = redis.call('TIME')
local now = t[1] * 1000 + math.floor(t[2] / 1000)

redis.call('ZREMRANGEBYSCORE', emails, '-inf', string.format('%.0f', now - window))

local flow, others = string.match(member, '^%S+ '), 0
for _, other in ipairs(redis.call('ZRANGE', emails, 0, -1)) do
  if other ~= member and string.sub(other, 1, #flow) == flow then
    others = others + 1
  end
end
if others >= limit then
  return 0
end

redis.call('ZADD', emails, string.format('%.0f', now), member)
redis.call('PEXPIRE', emails, longerLife(emails, window))
return 1
