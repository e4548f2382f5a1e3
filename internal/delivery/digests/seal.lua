-- Ends the time in which notifications can join a channel's window.

--#keys windows
--#args channel window

local windows = rowAt(1).windows
local lane = redis.call('HGET', windows, channel .. ' ' .. window .. ' l')
local open = lane and channel .. '/' .. lane or channel
if redis.call('HGET', windows, open) == window then
  redis.call('HDEL', windows, open)
end
return 1
