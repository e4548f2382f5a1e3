-- Returns the numbers of a user's unread notifications by source, as the lines of sources.lua, or {} if only the index
-- can tell them. It adds the notifications that were published since the numbers were stored, if those are few.

--#include inbox.lua tidy.lua sources.lua
--#settings GONE INDEX_STEP STORES_COUNTS SOURCES_FIELD SOURCES_BYTES

local box = openInbox(rowAt(1))
tidy(box)

-- Stores the lines for all notifications so far. It must not create a lost state, which would have no expiry.
local function store(lines)
  if STORES_COUNTS and #lines <= SOURCES_BYTES and redis.call('EXISTS', box.state) == 1 then
    redis.pcall('HSET', box.state, SOURCES_FIELD, stamped(digits(box.changed), digits(box.last) .. '\n' .. lines))
  end
end

local unread = counts(box)
if unread == 0 then
  if box.sources and string.find(box.sources, '\t', 1, true) then
    store('')
  end
  return { '' }
end

-- Returns the sum of the numbers, and how many there are.
local function total()
  local sum, sources = 0, 0
  for number in string.gmatch(box.sources, '\t(%d+)\n') do
    sum, sources = sum + number, sources + 1
  end
  return sum, sources
end

-- Counts the entries after an ID. Returns false if there are too many.
local function addEntriesAfter(id)
  if unread - total() >= INDEX_STEP then
    return false
  end

  local entries = redis.call('XRANGE', box.log, digits(math.max(id + 1, box.oldest)), '+', 'COUNT', INDEX_STEP)
  if #entries == INDEX_STEP then
    return false
  end

  for _, entry in ipairs(entries) do
    local new = idOf(entry)
    local mark = markOf(box, new)
    local read, archived = standing(box, new, mark)
    if mark ~= GONE and not read and not archived and not pcall(countEntry, box, entry, 1) then
      return false
    end
  end
  return true
end

-- Nothing counts up to the read position, unless it was marked as unread again.
local upTo = box.sources and string.match(box.sources, '^%d+') + 0
if box.lists[2].size == 0 and (not upTo or upTo <= box.read) then
  box.sources, upTo = '0\n', box.read
end
if not upTo or upTo < box.last and not addEntriesAfter(upTo) then
  return {}
end

local lines = string.sub(box.sources, string.find(box.sources, '\n', 1, true) + 1)
local sum, sources = total()
if sum > unread and sources == 1 then -- whatever has ended had this source
  lines = string.match(lines, '^.*\t') .. digits(unread) .. '\n'
elseif sum ~= unread then
  return {}
end

if upTo < box.last then
  store(lines)
end
return { lines }
