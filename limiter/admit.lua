-- Decides as costs.lua does, for a script of another package and n costs of 1, at a clock in µs.
-- Returns how many could be admitted before them, so that the first of them pass; the wait of the
-- others, 0 if there are none; and their reset.

--#include window.lua
--#settings LIMIT WINDOW

local function admit(key, n, clock)
  local w = open(key, WINDOW, clock)
  local free = math.max(0, LIMIT - w.held)
  local admitted = math.min(n, free)
  local delay = admitted < n and wait(key, WINDOW, w, w.held + admitted + 1 - LIMIT) or 0
  count(key, WINDOW, w, admitted, 256)
  return free, delay, w.oldest and w.oldest + WINDOW - w.now or WINDOW
end
