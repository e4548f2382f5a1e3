-- Applies Options.Admit. Each request costs 1 in the sliding window whose key is window. That is only used on a
-- single server, which needs no declaration of it.
--
-- admit(key, n, clock) gets the number of requests, and Redis's clock in µs. It returns three integers: how
-- many could be admitted, so that the first of them are; the wait of the others, which is above 0; and the reset.

--#include start.lua
--#settings UNASKED
--#args window

-- Returns how many requests are admitted, and a line with the clock and those three integers. If admit fails, all
-- are admitted, and the line is UNASKED.
local function admitRequests(requests)
  --#insert ADMIT
  local ok, places, wait, reset = pcall(admit, window, requests, micros)
  if not ok then
    return requests, UNASKED
  end
  return places, string.format('%d %d %d %d', micros, places, wait, reset)
end
