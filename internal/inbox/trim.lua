-- Removes entries from a user's log that has grown too long, together with everything else that is stored about those
-- notifications (their "records"). Go has scanned the log to choose the entries (trim.go), and they need not be the
-- oldest ones. The script works in a full Redis.
--
-- A recall leaves a HOLE record (inbox.lua), which says that clients have missed nothing. This script leaves none for
-- the removed entries, so a client that never received them is told that it has missed notifications.
--
--   ids         the IDs to remove, in ascending order
--   from, upTo  the range of IDs in which the notifications' records are cleaned up
--   passed      the log's other IDs in that range, whose records must stay
--   since       the value of the state's field `changed` when the scan read the log
--
-- If some removed entries are newer than the oldest remaining entry, the field `trimmed` of the user's state records
-- the highest of their IDs. The script returns 0.

--#include tidy.lua trimmed.lua redisx/chunks.lua
--#settings HOLE COLLAPSE REACHED RELABELED GROUP WIDTH ITEM_KEYS
--#fields ids passed from:number upTo:number since:number

local op = rowAt(1)
local box = openInbox(op)

-- Deletes the entries, and returns their IDs. If the state's field `changed` has a different value than during the
-- scan, another script may have removed some of the entries already. Their IDs are left out of the result, so that no
-- entry is counted as gone twice.
local function deleteEntries()
  local ids, entries = {}, {}
  local unchanged = box.changed == op.since
  for id in string.gmatch(op.ids, '%d+') do
    if unchanged or redis.call('XDEL', box.log, id .. '-0') == 1 then
      ids[#ids + 1] = id
      entries[#entries + 1] = id .. '-0'
    end
  end

  if unchanged then
    redis.call('XDEL', box.log, unpack(entries))
  end
  return ids
end

-- Deletes the records of the removed notifications, from the sorted set `changes` and from the user's other keys.
local function forgetRecords(ids)
  local kept = {}
  for id in string.gmatch(op.passed, '%d+') do
    kept[id] = true
  end

  for _, sort in ipairs({ HOLE, COLLAPSE, REACHED, RELABELED, GROUP }) do
    local from, upTo = span(sort, op.from, op.upTo)
    local records, unneeded = redis.call('ZRANGEBYSCORE', box.changes, from, upTo, 'WITHSCORES'), {}
    for i = 1, #records, 2 do
      if not kept[digits(records[i + 1] % WIDTH)] then
        unneeded[#unneeded + 1] = records[i]
      end
    end

    if sort == GROUP then
      forgetEventsAndPlans(box, unneeded)
    end
    callInChunks('ZREM', box.changes, unneeded)
  end

  for suffix, command in string.gmatch(ITEM_KEYS, '(%S+) (%u+)') do
    redis.pcall(command, string.sub(box.log, 1, -#'log' - 1) .. suffix, unpack(ids))
  end
end

-- Unread counts are computed from the entries' sequence numbers. Removing an entry while an older one stays leaves a
-- gap in those numbers. markGaps passes such entries to markGone (changeset.lua), so that they are not counted.
local function markGaps(ids)
  local gaps = {}
  for _, id in ipairs(ids) do
    if id + 0 > idOf(box.head) then
      gaps[#gaps + 1] = id + 0
    end
  end
  if not gaps[1] then
    return
  end

  local trimmed = math.max(gaps[#gaps], (redis.call('HGET', box.state, 'trimmed') or 0) + 0)
  redis.call('HSET', box.state, 'trimmed', digits(trimmed), 'changed', digits(nextChange(box)))
  markGone(box, gaps)
  saveMarks(box, true)

  -- If a log has such gaps but no HOLE record, `tidy` assumes that records were lost, and renumbers the log. To prevent
  -- that, store a HOLE record that covers no ID and sorts after all real ones.
  put(box, HOLE, WIDTH - 1, '-' .. digits(WIDTH - 1))
end

-- Load the marks first, so that a damaged key fails the script before it has written anything.
loadMarks(box)

local ids = deleteEntries()
survey(box)

if ids[1] and box.head then
  markGaps(ids)
  forgetRecords(ids)
  pcall(tidy, box, true)
  compact(box.log, box.head)
end
return 0
