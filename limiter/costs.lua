-- Decides which costs pass now in one sliding window (window.lua).
--
-- KEYS  1 the window's key
-- ARGV  1 limit
--       2 window, µs
--       3 costs in order of arrival, comma-separated: "1", "1,20,1"; a cost of 0 looks without counting
-- Returns integers: Redis's clock in µs, then three for each cost:
--   wait       µs until this cost could pass; 0: it was admitted. Over the limit itself: the window
--   remaining  cost that could still be admitted after this one
--   reset      µs until the oldest entry leaves the window; 0: there is none
-- Each cost is admitted whole or not at all, and what is denied leaves no trace. The answers are those
-- that one run for each cost, in this order, in this same microsecond, would have given.

--#include window.lua

local key, limit, window, costs = KEYS[1], ARGV[1] + 0, ARGV[2] + 0, ARGV[3]
local t = redis.call('TIME')
local clock = t[1] * 1000000 + t[2]
local w = open(key, window, clock)
local held, admitted = w.held, 0
local waits = {} -- equal needs are looked up once
local reply, size = { clock }, 1
local reset = w.oldest and w.oldest + window - w.now
for text in string.gmatch(costs, '%d+') do
  local cost, delay = text == '1' and 1 or text + 0, 0
  if cost > limit then
    delay = window
  elseif cost > 0 and held + cost > limit then
    local need = held + cost - limit
    waits[need] = waits[need] or wait(key, window, w, need)
    delay = waits[need]
  else
    held, admitted = held + cost, admitted + cost
  end
  reply[size + 1] = delay
  reply[size + 2] = held < limit and limit - held or 0
  reply[size + 3] = reset or held > 0 and window or 0
  size = size + 3
end
count(key, window, w, admitted, 1)
return reply
