-- Reads the series that includes the notification `id`, or changes its waits. Returns {} if there is no such series.
--
--   series   the name of the series
--   value    the new waits, or '' to read
--   encoded  the waits that the caller has read
--
-- A change is made only if the waits are still `encoded`, and returns {the waits that it has found}. A read returns
-- {newest ID, first ID, acked ID, signature, waits, read position, seen position}, followed by what `describe` returns
-- for the newest notification.

--#include describe.lua series.lua
--#fields id:number series value encoded

local op = rowAt(1)
local series = readSeries(op.changes, op.series)
if not series or op.id < series.first + 0 or op.id > series.newest then
  return {}
end

local found = series.waits
if op.value ~= '' then
  if found == op.encoded then
    series.waits = op.value
    writeSeries(op.changes, op.series, series)
  end
  return { found }
end

local positions = redis.call('HMGET', op.state, 'read', 'seen')
local reply = { digits(series.newest), series.first, series.acked, series.signature, found, positions[1] or '0', positions[2] or '0' }
for _, value in ipairs(describe(op, series.newest)) do
  reply[#reply + 1] = value
end
return reply
