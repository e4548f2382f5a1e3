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

  -- Redis keeps up to 128 entries in a list, which each ZADD reads twice. That soon costs more than all other steps
  -- here. A long member makes Redis switch to a skip list, which it then keeps. There is one such window for each
  -- backend, so the memory does not matter.
  local before = w.sum or 0
  if before < 16 and before + admitted >= 16 then
    local long = string.rep(' ', 65)
    redis.call('ZADD', key, '0', long)
    redis.call('ZREM', key, long)
  end
  return free, delay, w.oldest and w.oldest + WINDOW - w.now or WINDOW
end
