-- Mutes or unmutes a resource for a user, and tells the user's connections unless nothing has changed. It works in a
-- full Redis.
--
-- KEYS  1 the user's sorted set of mutes
-- ARGV  1 the member that stands for the resource in that set   2 '1' to mute   3 the maximum number of mutes
--       4 the user's pub/sub channel   5 the message to publish there
-- Returns 1, or 0 if a new mute is rejected because the user already has the maximum number.

local mutes, member = KEYS[1], ARGV[1]
if ARGV[2] ~= '1' then
  if redis.call('ZREM', mutes, member) == 0 then
    return 1
  end
elseif redis.call('ZSCORE', mutes, member) then
  return 1
elseif redis.call('ZCARD', mutes) >= ARGV[3] + 0 then
  return 0
else
  local time = redis.call('TIME')
  -- This removes nothing. A full Redis accepts ZADD only after the script has run a deleting command.
  redis.call('ZREM', mutes, '')
  redis.call('ZADD', mutes, string.format('%d', time[1] * 1000 + math.floor(time[2] / 1000)), member)
end

redis.pcall('PUBLISH', ARGV[4], ARGV[5])
return 1
