-- Begins the scripts whose one row, op, must not be applied late.
--
--   deadline  Redis's time in ms after which the caller does not wait for the change
--
-- Returns {LATE, time in ms} if the call arrives after its deadline.

--#include inbox.lua
--#settings LATE
--#fields deadline:number

local op = rowAt(1)
if now > op.deadline then
  return { LATE, digits(now) }
end
