-- Redis's time: clock is the reply of TIME, and now is in Unix ms.
local clock = redis.call('TIME')
local now = clock[1] * 1000 + math.floor(clock[2] / 1000)
