-- Applies a user's stored preferences, quiet hours and pause to a notification. Choice.Mark does the same in Go.

--#include index.lua
--#settings EXACT_LENGTH CYCLE HEAD_BYTES INDEXED

-- Returns whether the user does not want n, and otherwise whether it is quiet: true in quiet hours, or else 'paused'
-- during a pause. n has a kind, a policy (Catalogue.Policy)
-- and whether it is urgent. record is the first HEAD_BYTES of the record (record.go) at key, or false. now is Unix ms.
local function obey(key, record, n, now)
  local byte, kind, unwanted = string.byte, n.kind or '', n.policy == 'optIn'
  if not record then
    return unwanted
  end
  local form, lengths, span1, span2, from1, from2, day1, day2, periods = byte(record, 1, 9)
  local period = 10 + lengths
  local lastLength = n.policy == 'locked' and 0 or period - 1
  if #record == HEAD_BYTES then -- Reading all of it would cost many times as much as the publish.
    local start = period + 4 * periods - 1
    if form % INDEXED ~= 0 then -- release 0.3.0 wrote it, and Store.Renew has not come by yet
      record = redis.call('GET', key)
    else
      if start + 2 > HEAD_BYTES then
        record = redis.call('GETRANGE', key, '0', string.format('%d', start + 1))
      end
      if lastLength >= 10 then
        local verdict = lookUp(key, record, start, kind)
        unwanted, lastLength = verdict == 45 or verdict ~= 43 and unwanted, 0 -- '-' and '+'
      end
    end
  end
  for i = 10, lastLength do
    local length, ending = byte(record, i), '\2'
    if length == EXACT_LENGTH + #kind and kind ~= '' then
      length, ending = #kind, '\3'
    end
    if length <= #kind and (length <= EXACT_LENGTH or ending == '\3') then
      local _, last = string.find(record, '\1' .. string.sub(kind, 1, length) .. ending, period + 4 * periods, true)
      if last then
        unwanted = byte(record, last + 1) == 45 -- '-'
        break
      end
    end
  end
  local paused = form > INDEXED and now < tonumber(string.match(redis.call('GETRANGE', key, '-16', '-1'), '%d+')) and 'paused'
  if unwanted or periods == 0 or n.urgent then
    return unwanted, paused and not (unwanted or n.urgent) and paused
  end
  local minute = ((now - now % 60000) / 60000 - (day1 * 256 + day2) * 1440) % CYCLE
  for i = period, period + 4 * periods - 4, 4 do
    local end1, end2, end3, quarters = byte(record, i, i + 3)
    if minute < (end1 * 256 + end2) * 256 + end3 then
      return false, (minute + (quarters - 128) * 15 - from1 * 256 - from2) % 1440 < span1 * 256 + span2 or paused
    end
  end
end
