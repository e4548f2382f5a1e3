-- Reads what a State is computed from (summary.go). The counts are left to Go, so the usual script needs none
-- of inbox.lua. Only with TIDIES can it read an inbox that must be tidied first.

--#include clock.lua entry.lua
--#include tidy.lua if TIDIES
--#settings TIDIES SHOWN MARK_BYTES HOLES_FROM HOLES_UP_TO
--#keys log state expiring changes flags

-- Returns a list for the inbox whose keys a row has:
--
--   1 to 3  last, read and changed of its state
--   4       its marks (flags.lua), cut off after MARK_BYTES
--   5 to 7  the oldest id, the ms until the next notification ends, and the length of the log
--   8, 9    the numbers of unread and of unseen notifications
--   10, 11  present if these numbers disregard the marks: the first id that each includes, 0 for none
--
-- The list is empty if that takes TIDIES. It sets row.paused if the user's preferences may have a pause.
local function summary(row)
  local log = row.log
  local s = redis.call('HMGET', row.state, 'last', 'seq', 'read', 'seen', 'changed', 'paused')
  row.paused = s[6]
  local first = redis.call('XRANGE', log, string.format('%d', math.max(0, now - SHOWN + 1)), '+', 'COUNT', '1')[1]
  local last, read, seen, changed = s[1] or 0, s[3] or 0, s[4] or 0, s[5] or 0
  if s[1] and not first then
    return { last, read, changed, '', 0, 0, redis.call('XLEN', log), 0, 0 }
  end
  local length = redis.call('XLEN', log)
  if length == 0 then
    return { last, read, changed, '', 0, 0, 0, 0, 0 }
  end
  local marks, ends, ready = '', math.huge, s[1]
  if s[5] or redis.call('EXISTS', row.expiring, row.flags) > 0 then
    marks = redis.call('GETRANGE', row.flags, '0', MARK_BYTES) or ''
    ends = (redis.call('ZRANGE', row.expiring, '0', '0', 'WITHSCORES')[2] or ends) + 0
    ready = ready and ends > now and #marks <= MARK_BYTES + 0
  end
  if ready then
    local oldest, stored = string.sub(first[1], 1, -3) + 0, s[2] - first[2][NUMBER] + 1
    local gaps = stored - length
    if gaps > 0 then -- as at the end of tidy (tidy.lua)
      local high, middle, low = string.byte(marks, 1, 3)
      ready = gaps < math.max(256, length) and (read + 0 >= oldest or low and 65536 * high + 256 * middle + low >= gaps)
        and redis.call('ZCOUNT', row.changes, HOLES_FROM, HOLES_UP_TO) > 0
    end
    if ready then
      local list = { last, read, changed, marks, oldest, math.min(oldest + SHOWN, ends) - now, length, stored, stored, oldest, oldest }
      local before = oldest - 1
      for i = 8, 9 do -- the read position, then the seen position
        local position = i == 8 and read or seen
        if position + 0 > before then
          local after = position ~= last and redis.call('XRANGE', log, position .. '-1', '+', 'COUNT', '1')[1]
          list[i], list[i + 2] = after and s[2] - after[2][NUMBER] + 1 or 0, after and string.sub(after[1], 1, -3) or 0
          list[9], list[11] = list[i], list[i + 2]
          before = position + 0
        end
      end
      return list
    end
  end
  local list
  if TIDIES then
    local box = openInbox(row)
    tidy(box)
    list = { box.last, box.read, box.changed, marks, box.first and box.oldest or 0, timeLeft(box), box.length, counts(box) }
  end
  return list or {}
end
