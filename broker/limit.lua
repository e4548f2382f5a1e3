-- Applies Options.Admit. Each row costs 1 in the sliding window whose key is window. That is only used on a
-- single server, which needs no declaration of it.
--
-- admit(key, n, clock) gets the number of rows, and Redis's clock in µs. It returns three integers: how many
-- could be admitted, so that the first of them are; the wait of the others, which is above 0; and the reset.

--#include start.lua
--#settings UNASKED
--#args window

local function loadAdmit()
  --#insert ADMIT
  return admit
end

-- Returns how many rows are admitted, and a line with the clock and those three integers. If admit fails, all
-- rows are admitted, and the line is UNASKED.
local function admitRows()
  local micros = clock[1] * 1000000 + clock[2]
  local ok, places, wait, reset = pcall(loadAdmit(), window, rowCount, micros)
  if not ok then
    return rowCount, UNASKED
  end
  return places, string.format('%d %d %d %d', micros, places, wait, reset)
end
