-- Part of the publish script. It keeps the record of a series (inbox/series.go), through which the queue entry of a
-- replaced notification finds its newest replacement.
--
--   series     the name of the series, if the notification can be part of one (notify.Draft.Series)
--   signature  that of its fallback

--#include inbox/series.lua
--#settings HIDDEN_MARK
--#fields series? signature?

-- Reports whether a visible page has acknowledged a range of IDs that includes `id` (inbox/ranges.lua). Such a range
-- may leave out the earlier notifications of the series. The key need not be in KEYS, because it has the log's slot.
local function isInAckedRange(n, id)
  local fields = redis.pcall('HGETALL', string.sub(n.log, 1, -#'log' - 1) .. 'ranges')
  for i = 1, #fields, 2 do
    local isHidden = string.sub(fields[i], -#HIDDEN_MARK) == HIDDEN_MARK
    for high, width in string.gmatch(isHidden and '' or string.match(fields[i + 1], '^[^|]*'), '(%d+) (%d+) 0;') do
      if high - width < id and id <= high + 0 then
        return true
      end
    end
  end
  return false
end

-- Makes `id` the newest notification of its series. It begins a new series, unless it has the same fallback as the
-- newest one so far, and has replaced that one. `replaced` is the ID of what it has replaced, if anything.
local function extendSeries(n, id, replaced)
  local series = readSeries(n.changes, n.series) or {}
  if not replaced or replaced ~= series.newest or n.signature ~= series.signature then
    series.signature, series.first, series.acked, series.waits = n.signature, digits(id), '0', '{}'
  elseif isInAckedRange(n, replaced) then
    series.acked = digits(replaced)
  end

  series.newest = id
  writeSeries(n.changes, n.series, series)
end
