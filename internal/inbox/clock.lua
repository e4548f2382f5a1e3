-- Redis's time: micros is in Unix µs, and now is in Unix ms.
local clock = redis.call('TIME')
local micros = clock[1] * 1000000 + clock[2]
local now = (micros - micros % 1000) / 1000
