-- What change.lua does, for the scripts that change many inboxes in one run (batch.lua). Beside its fields:
--
--   onlyCounts  if something changes, the caller needs only the read position and the counts
--   readEvent   the beginning of the event to store if something was read, or ''
--
-- The reply to a change has a line for each value: those of stateOf, and after them what queueEvent
-- appends. With onlyCounts it may have just three. If the change arrives too late, the values are LATE and the
-- time in ms. badge.lua may put a value in front.

--#include batch.lua inbox.lua counters.lua badge.lua
--#include event.lua if REPORT_READ
--#settings LATE REPORT_READ
--#fields user deadline:number sharded:bool? onlyCounts:bool
--#fields readEvent if REPORT_READ

-- Calls change(box, op, reported) for a row's inbox, where reported says that there is a readEvent, and returns the
-- reply. change returns whether it has changed something, the numbers of unread and unseen notifications, and perhaps
-- the further fields of the event. It must tidy the inbox, unless op.onlyCounts holds and something changes.
local function changeInbox(op, change)
  if now > op.deadline then
    return LATE .. '\n' .. digits(now)
  end
  local box, reported = openInbox(op, op.sharded), REPORT_READ and op.readEvent ~= ''
  op.onlyCounts = op.onlyCounts and not reported
  local moved, unread, unseen, fields = change(box, op, reported)
  if moved then
    storeCounts(box, unread, unseen)
  end
  if moved and op.onlyCounts then
    local lines = digits(box.read) .. '\n' .. digits(unread) .. '\n' .. digits(unseen)
    return box.badge and table.concat(withBadge(box, unread, { lines }), '\n') or lines
  end
  local values = stateOf(box, unread, unseen, moved)
  if REPORT_READ and fields then
    queueEvent(values, op, op.readEvent, fields)
  end
  return table.concat(withBadge(box, unread, values), '\n')
end

local function changeEach(change)
  return runEach(function(op) return changeInbox(op, change) end)
end
