-- Reads a State (summary.go). The usual script needs none of inbox.lua. Only with TIDIES can it read an inbox that must be tidied first.

--#include clock.lua entry.lua
--#include tidy.lua if TIDIES
--#defer countMarks countmarks.lua
--#settings TIDIES SHOWN MARK_BYTES HOLES_FROM HOLES_UP_TO
--#keys log state expiring changes flags

-- Returns the number of entries after a position, and the first one's id. s has the state's fields last and seq.
local function entriesAfter(log, s, position)
  local first = position ~= s[1] and redis.call('XRANGE', log, position .. '-1', '+', 'COUNT', '1')[1]
  if not first then
    return 0
  end
  return s[2] - first[2][NUMBER] + 1, string.sub(first[1], 1, -3) + 0
end

-- Returns a list for the inbox whose keys a row has:
--
--   1 to 3  last, read and changed of its state
--   4       its marks (flags.lua), cut off after MARK_BYTES; '' without withMarks
--   5 to 7  the oldest id, the ms until the next notification ends, and the length of the log
--   8, 9    the numbers of unread and of unseen notifications
--
-- The list is empty if that takes TIDIES. It sets row.paused if the user's preferences may have a pause.
local function summary(row, withMarks)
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
    marks = redis.call('GETRANGE', row.flags, '0', withMarks and MARK_BYTES or '523') or ''
    ends = (redis.call('ZRANGE', row.expiring, '0', '0', 'WITHSCORES')[2] or ends) + 0
    ready = ready and ends > now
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
      local unread, firstUnread = stored, oldest
      if read + 0 >= oldest then
        unread, firstUnread = entriesAfter(log, s, read)
      end
      local unseen, firstUnseen = unread, firstUnread
      if seen + 0 >= oldest and seen + 0 > read + 0 then
        unseen, firstUnseen = entriesAfter(log, s, seen)
      end
      if marks ~= '' then
        unread, unseen = countMarks(row.flags, marks, read + 0, oldest, unread, firstUnread, unseen, firstUnseen)
      end
      return { last, read, changed, withMarks and marks or '', oldest, math.min(oldest + SHOWN, ends) - now, length, unread, unseen }
    end
  end
  local list
  if TIDIES then
    local box = openInbox(row)
    tidy(box)
    list = { box.last, box.read, box.changed, withMarks and marks or '', box.first and box.oldest or 0, timeLeft(box), box.length, counts(box) }
  end
  return list or {}
end
