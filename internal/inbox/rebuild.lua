-- Renumbers a log in which removals have left many gaps.

--#include changeset.lua redisx/chunks.lua
--#settings KEEP_LOG GONE HOLE WIDTH

-- Returns all entries of the log, or nil if copying them would block Redis for too long.
local function wholeLog(box)
  local entries, cost, from = {}, 0, '-'
  repeat
    local some = redis.call('XRANGE', box.log, from, '+', 'COUNT', '16')
    for _, entry in ipairs(some) do
      entries[#entries + 1], cost, from = entry, cost + math.max(512, #entry[2][FRAME]), '(' .. entry[1]
    end
    if cost > 8 * 1024 * 1024 then
      return nil
    end
  until #some < 16
  return entries
end

-- Replaces the log by a copy whose entries are numbered without gaps, and derives the marks of what is
-- gone, and the holes, from it. The format stays, so nodes of every release count the same. If the log is
-- too large, or Redis rejects a step, the log stays as it is and the next attempt is an hour later.
-- Returns true if it has replaced the log, which must then be surveyed again (tidy.lua).
local function rebuild(box)
  if now < tonumber(redis.call('HGET', box.state, 'rebuildAt') or 0) then
    return
  end
  redis.call('HSET', box.state, 'rebuildAt', digits(now + 3600000))
  local entries = wholeLog(box)
  if not entries then
    return
  end
  local copy, life = box.log .. ':copy', redis.call('PTTL', box.log) -- undeclared, but in the log's slot
  local expired, kept = {}, {}
  local holes = {}
  local trimmed = (redis.call('HGET', box.state, 'trimmed') or 0) + 0 -- up to there, what is missing is no hole
  redis.call('DEL', copy)
  for i, entry in ipairs(entries) do
    local id, fields, later = idOf(entry), entry[2], entries[i + 1]
    local ends, upTo = tonumber(fields[ENDS] or 0), later and prevOf(later) or box.last
    fields[NUMBER] = digits(box.seq - #entries + i)
    redis.call('XADD', copy, entry[1], unpack(fields))
    if i == 1 then
      redis.call('PEXPIRE', copy, digits(life > 0 and life or KEEP_LOG))
    end
    if upTo > id and id > trimmed then
      holes[#holes + 1] = digits(HOLE * WIDTH + upTo)
      holes[#holes + 1] = '-' .. digits(id)
    end
    if ends > 0 and ends <= now then
      expired[#expired + 1] = id
    end
  end
  callInChunks('ZADD', box.changes, holes)
  keepChanges(box)
  for n = 0, box.lists[1].size - 1 do
    if select(2, recordAt(box.lists, 1, n)) ~= GONE then
      kept[#kept + 1] = recordsOf(box.lists, 1, n, n + 1)
    end
  end
  redis.call('RENAME', copy, box.log)
  box.lists[1], box.altered = { text = table.concat(kept), size = #kept }, true
  markGone(box, expired)
  saveMarks(box)
  redis.call('HDEL', box.state, 'rebuildAt')
  return true
end
