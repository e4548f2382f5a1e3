-- Appends past notifications to one user's log, together with the marks that say whether they are read or archived. It
-- does not tell the user's devices.
--
--   lines  One line for each notification, by ascending ID. A line has the notification's ID, its time, its mark, and
--          the part of its JSON that follows the time.
--   prior  The last ID that this import has sent for the user in an earlier call, or 0.
--
-- A notification is stored only if its ID is higher than every ID that the user has had, including the IDs of removed
-- notifications. So a retry neither resets a mark nor restores a removed notification. If Redis is full, the script
-- writes either everything or nothing.
--
-- Returns four counts: the notifications that it stored, those that an earlier import had already put in the log, those
-- that it skipped because the user has already had the same or a higher ID, and the entries in the log.
--
-- If the user's highest ID is lower than `prior`, Redis has lost part of the import. The script then writes nothing and
-- returns {}, because the lost notifications could not be added once the log has higher IDs.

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

-- Returns the new value of the state's field `imported`, which lists the ranges of imported IDs (imported.lua). The IDs
-- from `first` to the newest ID become a new range. If nothing was published since the previous import, they extend
-- that import's range instead. Any other range is dropped once the log has been trimmed past its end.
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

-- Sets the expiry of the log and of the user's state, as if the newest entry had been published at the time that its ID
-- stands for. The log's lifetime is never shortened, and is at least one second.
--
-- Redis reserves 4 KB for a new stream, so to save memory the function replaces a new log with a copy, which takes only
-- what it needs. If an existing log got its expiry under a shorter retention, applyRaise (raise.lua) trims what is past
-- that retention, and extends the lifetimes of the user's related keys.
local function renew()
  local age = now - box.last
  local life = digits(math.max(KEEP_LOG - age, logLife, 1000))
  redis.call('PEXPIRE', box.log, life)
  redis.call('PEXPIRE', box.state, digits(life + KEEP_STATE - KEEP_LOG))

  if logLife == -2 then -- The log is new.
    local copy = box.log .. ':copy'
    if redis.pcall('COPY', box.log, copy, 'REPLACE') == 1 and redis.pcall('RENAME', copy, box.log).err then
      redis.pcall('DEL', copy)
    end
  elseif logLife > 0 and now + logLife < before + LIFETIME then
    applyRaise(box.log, before, logLife, life + 0)
  end
end

-- Load the marks first, so that a damaged key fails the script before it has written anything.
loadMarks(box)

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
