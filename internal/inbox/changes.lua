-- Makes the frames that tell a client which notifications have changed while it was away, oldest
-- change first.
--
--   had    the newest id that the client has; later notifications are left out
--   since  the time from which on it may have missed changes
--
-- Returns {time of the last change, 1 without frames if it has missed too much, frame, …}.

--#include inbox.lua edits.lua frame.lua tidy.lua
--#settings GONE CHANGED WIDTH
--#fields had:number since:number

local MOST, MOST_BYTES = 1000, 1024 * 1024
local op = rowAt(1)
local box, had, since = openInbox(op), op.had, op.since
tidy(box)

-- Returns what was removed or updated, as {time, id, 'c' or 'u'}.
local function removedAndUpdated()
  local from, upTo = span(CHANGED, since)
  local list, changes = redis.call('ZRANGEBYSCORE', box.changes, from, upTo, 'WITHSCORES', 'LIMIT', 0, MOST), {}
  for i = 1, #list, 2 do
    changes[#changes + 1] = { list[i + 1] - CHANGED * WIDTH, tonumber(string.sub(list[i], 2)), string.sub(list[i], 1, 1) }
  end
  return changes
end

-- Appends the marks that were changed, as {time, id, sort}. Their times are as recordOf has them.
local function addMarks(changes)
  local oldest = box.first and idOf(box.first) or math.huge
  for i = 1, 4 do
    for n = countBefore(box.lists, i, oldest), box.lists[i].size - 1 do
      local id, sort, age = recordAt(box.lists, i, n)
      local time = id + age % 2048 * 2 ^ math.floor(age / 2048)
      if time >= since and id <= had and sort ~= GONE then
        changes[#changes + 1] = { time, id, sort }
      end
    end
  end
end

local function frameAbout(id, change)
  local about = '","id":' .. digits(id)
  if change == 'c' then
    return '{"type":"recall' .. about .. '}'
  elseif change == 'u' then
    local frame = frameOf(box, id)
    local fields = frame and fieldsOf(frame)
    return fields and fields.rev and updateFrame(id, fields.rev, fields.ts, string.sub(frame, #headOf(fields) + 1)) or nil
  end
  local read, archived = standing(box, id, change)
  return '{"type":"state' .. about .. ',"read":' .. tostring(read) .. ',"archived":' .. tostring(archived) .. '}'
end

if since > box.changed then -- the times of marks may be later
  return { digits(box.changed), '0' }
end
local changes = removedAndUpdated()
if #changes < MOST then
  addMarks(changes)
end
if #changes >= MOST then
  return { digits(box.changed), '1' }
end
table.sort(changes, function(x, y) return x[1] < y[1] end)
local frames, bytes = { digits(box.changed), '0' }, 0
for _, change in ipairs(changes) do
  if change[2] <= had then -- otherwise it comes later, as it is then
    local frame = frameAbout(change[2], change[3])
    frames[#frames + 1], bytes = frame, bytes + #(frame or '')
    if bytes > MOST_BYTES then
      return { digits(box.changed), '1' }
    end
  end
end
return frames
