-- Trims entries anywhere in a log (trim.go), with all that describes them. It works in a full Redis. Unlike a removal
-- it leaves no hole, so a client that has missed them gets a gap.
--
--   ids     those to trim, ascending
--   passed  all other ids that the log has between from and upTo
--   since   the state's field changed when they were read
--
-- The state's field trimmed gets the highest id that was trimmed behind an entry that stays. Returns 0.

--#include tidy.lua trimmed.lua
--#settings HOLE COLLAPSE REACHED RELABELED GROUP WIDTH ITEM_KEYS
--#fields ids passed from:number upTo:number since:number

local op = rowAt(1)
local box = openInbox(op)

-- Returns the ids that were still there. One that was removed meanwhile must not count as gone twice.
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
    for i = 1, #unneeded, 1000 do -- unpack has a limit
      redis.call('ZREM', box.changes, unpack(unneeded, i, math.min(i + 999, #unneeded)))
    end
  end

  for suffix, command in string.gmatch(ITEM_KEYS, '(%S+) (%u+)') do
    redis.pcall(command, string.sub(box.log, 1, -#'log' - 1) .. suffix, unpack(ids))
  end
end

-- An entry behind the oldest one leaves a gap in the numbers, for which counting needs a mark.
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

  -- Readers renumber a log that has such gaps and no hole, so it gets an empty one after all ids.
  put(box, HOLE, WIDTH - 1, '-' .. digits(WIDTH - 1))
end

loadMarks(box) -- a damaged key fails before the first write

local ids = deleteEntries()
survey(box)

if ids[1] and box.head then
  markGaps(ids)
  forgetRecords(ids)
  pcall(tidy, box, true)
  compact(box.log, box.head)
end
return 0
