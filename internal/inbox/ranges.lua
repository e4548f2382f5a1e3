-- Records the acks that are hidden, or leave a gap. The fields of Keys.Ranges are a device, with a mark
-- after it for hidden acks. Its values are
--
--   '<upTo> <upTo - after> 0;…|<steps>'  disjoint ranges, the newest first, and the last steps for their times

--#include clock.lua steps.lua redisx/lifetime.lua
--#settings LIFETIME KEEP_ACKS ACK_RANGES HIDDEN_MARK
--#keys acks
--#keys ranges if CLUSTERED

-- Records an ack (ack.lua) of the ids after one, up to another.
local function addRange(op, after, upTo)
  local ranges = op.ranges or string.sub(op.acks, 1, -#'acks' - 1) .. 'ranges'
  local field = op.hidden and op.device .. HIDDEN_MARK or op.device
  local known, times = string.match(redis.call('HGET', ranges, field) or '|', '^([^|]*)|(.*)$')
  local from, to, news, list, older = after, upTo, after, {}, {}
  for text, high, width in string.gmatch(known, '((%d+) (%d+) 0;)') do
    local top, bottom = tonumber(high), high - width
    if bottom > to then
      list[#list + 1] = text
    elseif top >= from then
      from, to = math.min(from, bottom), math.max(to, top)
      news = bottom <= after and top or news
    elseif top > now - LIFETIME then
      older[#older + 1] = text
    end
  end
  if news < upTo then
    list[#list + 1] = step(from, to, to)
    for _, text in ipairs(older) do
      list[#list + 1] = text
    end
    times = newestSteps(step(news, upTo, now) .. times)
    putDevice(ranges, field, table.concat(list, '', 1, math.min(#list, ACK_RANGES)) .. '|' .. times, longerLife(ranges, KEEP_ACKS))
  end
end
