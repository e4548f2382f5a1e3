-- Publishes the notifications of one piece of a request (pieces.go), all or none. All are stored before any is
-- announced, so a client can read every notification that it hears of. offset is the number of the request's
-- notifications before them, and total the number of all its notifications.
--
-- A tail of '' is that of the row before. With an idempotency key, the first row has its record, which lives
-- for recordLife ms, and print is the fingerprint of the request. Each piece appends its results to the record.
-- If the record already goes beyond offset, the script only replays it. A request of several pieces also stores its
-- total there, and a record without one is finished. The totals must agree, because the fingerprint covers a batch's
-- invalid items too, and a retry can find other items invalid.
--
-- Returns the lines of start.lua, with one for the request: the result of each row as announce returns
-- it, and a word with each row's '1' or '0'. It may also be FAILED, DENIED, or a line of record.lua.

--#include steps.lua record.lua redisx/lifetime.lua
--#include limit.lua if LIMITED
--#defer undo undo.lua
--#settings LIMITED DENIED
--#keys record?
--#args print recordLife offset:number total:number

local rows = {}
for i = 1, rowCount do
  rows[i] = rowAt(i)
  rows[i].tail = rows[i].tail ~= '' and rows[i].tail or rows[i - 1].tail
end

local function storeAll()
  local entries = {}
  for i, n in ipairs(rows) do
    local ok, entry = pcall(store, n)
    if not ok then
      for earlier = i - 1, 1, -1 do
        if entries[earlier] then
          undo(rows[earlier], entries[earlier])
        end
      end
      error(entry, 0)
    end
    entries[i] = entry
  end
  return entries
end

local function publishAll(record)
  local earlierResults, earlierOnline = '', ''
  if record and redis.call('EXISTS', record) == 1 then
    local line, isReplay, recordTotal = readRecord(record, print)
    if not isReplay then
      return line
    end

    earlierResults, earlierOnline = string.match(line, '^%S+ %S+ (.* )(%S*)$')
    local _, words = string.gsub(earlierResults, ' ', '')
    local done = words / 2
    if (recordTotal or done) ~= total then
      error('an earlier attempt of this request had another number of notifications', 0)
    end
    if done > offset then
      redis.call('PEXPIRE', record, longerLife(record, recordLife)) -- a write for WAIT, as in each.lua
      return line
    end
  end
  if record and #earlierOnline < offset then -- as after a failover
    error('the idempotency record lacks the earlier notifications of this request', 0)
  end

  local entries, results, online = storeAll(), {}, {}
  local othersStored = next(entries) ~= nil
  for i, n in ipairs(rows) do
    results[i], online[i] = announce(n, entries[i], othersStored)
  end
  results, online = table.concat(results, ' '), table.concat(online)
  if record and rowCount < total then
    -- The next piece needs the record, even if this one has stored nothing. A full Redis accepts it after any write.
    redis.pcall('HDEL', record, '')
    writeRecord(record, print, earlierResults .. results, earlierOnline .. online, recordLife, 'total', total)
  elseif record then
    writeRecord(record, print, results, online, recordLife)
  end
  return results .. ' ' .. online
end

local admitted = 1
if LIMITED then
  admitted, lines[2] = admitRequests(1)
end
if admitted > 0 then
  local ok, line = pcall(publishAll, rows[1].record)
  lines[#lines + 1] = ok and line or failure(line)
else
  lines[#lines + 1] = DENIED
end
return table.concat(lines, '\n')
