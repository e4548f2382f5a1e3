-- Decides which costs pass now in one sliding window (window.lua).
--
-- KEYS  1 the window's key
-- ARGV  1 limit
--       2 window, µs
--       3 costs in order of arrival, comma-separated: "1", "1,20,1"; a cost of 0 looks without counting,
--         and "-20" gets the wait of 20 without counting
--       with BLOCKS, to return and reserve permits (ledger.lua):
--       4 returned blocks, comma-separated: <id>:<permits spent>
--       5, 6 the id of a new block, and the most permits that it should have
-- Returns integers: Redis's clock in µs, then three for each cost:
--   wait       µs until this cost could pass; 0: it was admitted. Over the limit itself: the window
--   remaining  cost that could still be admitted after this one
--   reset      µs until the oldest entry leaves the window; 0: there is none
-- With ARGV[4], the permits of the new block follow; remaining does not count them yet.
-- Each cost is admitted whole or not at all, and what is denied leaves no trace. The answers are those
-- that one run for each cost, in this order, in this same microsecond, would have given.

--#include window.lua
--#include ledger.lua if BLOCKS
--#settings BLOCKS

local key, limit, window, costs = KEYS[1], ARGV[1] + 0, ARGV[2] + 0, ARGV[3]
local t = redis.call('TIME')
local clock = t[1] * 1000000 + t[2]
if BLOCKS then
  raise(key, window, clock, ARGV[4])
end
local w = open(key, window, clock)
local held, admitted = w.held, 0
if BLOCKS then
  admitted = settle(window, w, ARGV[4] or '')
  held = w.held + admitted + reserved
end
local waits = {} -- equal needs are looked up once
local reply, size = { clock }, 1
local reset = w.oldest and w.oldest + window - w.now
for text in string.gmatch(costs, '[^,]+') do
  local cost, delay = text == '1' and 1 or text + 0, 0
  local counted = cost
  if cost < 0 then cost, counted = -cost, 0 end
  if cost > limit then
    delay = window
  elseif cost > 0 and held + cost > limit then
    local need = held + cost - limit
    waits[need] = waits[need] or wait(key, window, w, need)
    delay = waits[need]
  else
    held, admitted = held + counted, admitted + counted
  end
  reply[size + 1] = delay
  reply[size + 2] = held < limit and limit - held or 0
  reply[size + 3] = reset or held > 0 and window or 0
  size = size + 3
end
count(key, window, w, admitted, 1)
if BLOCKS then
  if ARGV[4] then reply[size + 1] = reserve(limit, w, held, ARGV[5], ARGV[6] + 0) end
  carry(key, window, w, admitted)
end
return reply
