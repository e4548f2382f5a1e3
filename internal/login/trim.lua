--#include redisx/lifetime.lua

local time = redis.call('TIME')
local now = time[1] * 1000000 + time[2]

local function trim(list, life) redis.call('ZREMRANGEBYSCORE', list, '-inf', string.format('%.0f', now - life * 1000)) end

local function add(list, life, member)
  redis.call('ZADD', list, 'GT', string.format('%.0f', now), member)
  redis.call('PEXPIRE', list, longerLife(list, life))
end
