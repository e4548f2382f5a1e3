-- Publishes the notifications of one piece of a request (pieces.go), all or none. All are stored before any is
-- announced, so what is announced can be read. offset is the number of the request's notifications before them.
--
-- A tail of '' is that of the row before. With an idempotency key, the first row has its record, which lives
-- for recordLife ms, and print is the fingerprint of the request. Each piece appends its results to the record.
-- If the record already goes beyond offset, the script only replays it.
--
-- Returns the lines of start.lua, with one for the request: the result of each row as announce returns
-- it, and a word with each row's '1' or '0'. It may also be FAILED, DENIED, or a line of record.lua.

--#include steps.lua record.lua redisx/lifetime.lua
--#include limit.lua if LIMITED
--#defer undo undo.lua
--#settings LIMITED DENIED
--#keys record?
--#args print recordLife offset:number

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
    local line, isReplay = readRecord(record, print)
    if not isReplay then
      return line
    end

    earlierResults, earlierOnline = string.match(line, '^%S+ %S+ (.* )(%S*)$')
    if #earlierOnline > offset or earlierOnline == '' then -- a record of release 0.1.0 lacks that word, and is complete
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
  if record then
    writeRecord(record, print, earlierResults .. results, earlierOnline .. online, recordLife)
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
