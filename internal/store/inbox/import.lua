-- Appends notifications of the past to one user's log, with their marks, and announces nothing.
--
--   lines  for each notification its id, time, mark and the tail of its frame, then a line feed; by ascending id
--   prior  the last id of this user that the import has sent before, or 0
--
-- Only an id above all that the user has ever had is stored, so a retry neither resets a mark nor brings back
-- what was removed. A full Redis rejects the first write or none.
--
-- Returns the numbers of {stored, found in the log, older than the user's newest id, entries in the log}.
-- Returns {} and writes nothing if Redis has lost the prior id: after these lines, the lost ones could never be added.

--#include inbox.lua imported.lua raise.lua
--#settings STORED_HEAD STORED_PREV STORED_TS UNMARKED LIFETIME KEEP_LOG KEEP_STATE
--#fields lines prior

local op = rowAt(1)
local box = openInbox(op)
local before, logLife = box.last, redis.call('PTTL', box.log)
local taken = math.max(before, (redis.call('HGET', box.state, 'undone') or 0) + 0)
if taken < op.prior + 0 then
  return {}
end

local function isInLog(id, ending)
  local entry = isImported(box, id + 0) and redis.call('XRANGE', box.log, id, id)[1]
  return entry and string.sub(entry[2][FRAME], -#ending) == ending
end

-- Returns the field imported with the ids from first on, and without ranges that the log no longer has.
local function rangesWith(first)
  local oldest = idOf(redis.call('XRANGE', box.log, '-', '+', 'COUNT', '1')[1])
  local kept = ''
  for from, upTo in importedRanges(box) do
    if upTo + 0 == before then
      first = from
    elseif upTo + 0 >= oldest then
      kept = kept .. from .. '-' .. upTo .. ';'
    end
  end
  return kept .. first .. '-' .. digits(box.last) .. ';'
end

-- Sets the expiries that a publish of the newest entry would have set. broker/upkeep.lua explains both cases.
local function renew()
  local age = now - box.last
  local life = digits(math.max(KEEP_LOG - age, logLife, 1000))
  redis.call('PEXPIRE', box.log, life)
  redis.call('PEXPIRE', box.state, digits(life + KEEP_STATE - KEEP_LOG))

  if logLife == -2 then -- a new log
    local copy = box.log .. ':copy'
    if redis.pcall('COPY', box.log, copy, 'REPLACE') == 1 and redis.pcall('RENAME', copy, box.log).err then
      redis.pcall('DEL', copy)
    end
  elseif logLife > 0 and now + logLife < before + LIFETIME then
    applyRaise(box.log, before, logLife, life + 0)
  end
end

loadMarks(box) -- a damaged key fails before the first write

local stored, present, overtaken = 0, 0, 0
local marks, first = {}, nil
for id, ts, mark, rest in string.gmatch(op.lines, '(%d+) (%d+) (%d+) ([^\n]+)') do
  local ending = STORED_TS .. ts .. ',' .. rest
  if id + 0 > taken then
    local frame = STORED_HEAD .. id .. STORED_PREV .. digits(box.last) .. ending
    box.last, box.seq = id + 0, box.seq + 1
    redis.call('XADD', box.log, id, 'f', frame, 'n', digits(box.seq), 'x', '0')
    if mark + 0 ~= UNMARKED then
      marks[box.last] = mark + 0
    end
    first, stored = first or id, stored + 1
  elseif isInLog(id, ending) then
    present = present + 1
  else
    overtaken = overtaken + 1
  end
end

if first then
  redis.call('HSET', box.state, 'last', digits(box.last), 'seq', digits(box.seq), 'imported', rangesWith(first))
  renew()
end
if next(marks) then
  setMarks(box, marks, 0)
  saveMarks(box)
  redis.call('HSET', box.state, 'changed', digits(nextChange(box)))
end
return { stored, present, overtaken, redis.call('XLEN', box.log) }
