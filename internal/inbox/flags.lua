-- Shared by the scripts that look for marked notifications. A user's marks are one string (Keys.Flags in
-- keys.go), because that takes 8 bytes for each; a sorted set needs more than 100.
--
-- The string consists of four lists of records. Each is sorted by id, so that a binary search finds and
-- counts them. Only the lists 2 and 3 must change for the counts when the read position moves:
--
--   1  what was after the read position when it was marked: GONE, READ, ARCHIVED and ARCHIVED_READ.
--      Each that still is there makes one unread notification less
--   2  UNREAD. All are at the read position or before it, and each makes one unread notification more
--   3  ARCHIVED_UNREAD. They are there too, and do not count
--   4  what never counts: the other marks at the read position or before it, and UNMARKED. That has no
--      mark any more, and its record tells clients that come back
--
-- The string begins with the number of records in each list, 3 bytes each. A record has 6 bytes for
-- id * 8 + sort, and 2 for how long after its publish the mark was changed (markrecord.lua).
--
-- Zero bytes may follow the last list (insertmark.lua).
--
-- The string is read in blocks of 64 records, because Lua hashes each byte of a string that it gets.

local NO_RECORDS = { text = '', size = 0 } -- the records of a list never change, so all empty ones can be this

-- Returns the four lists. Each has its size, and either its text or the number of its first record. The
-- lists after the number used are empty. text is the string's first 524 bytes, if the caller has them.
local function readLists(key, text)
  text = text or redis.call('GETRANGE', key, '0', '523') or '' -- Kvrocks returns nil for a missing key
  local lists, start = { NO_RECORDS, NO_RECORDS, NO_RECORDS, NO_RECORDS, used = 0 }, 0
  for i = 1, 4 do
    if #text < 524 and #text <= 12 + 8 * start then -- the whole string, and nothing is left of it
      break
    end
    local high, middle, low = string.byte(text, 3 * i - 2, 3 * i)
    local size = 65536 * high + 256 * middle + low
    if size > 0 and start + size <= 64 then
      lists[i] = { text = string.sub(text, 13 + 8 * start, 12 + 8 * (start + size)), size = size, low = false }
    elseif size > 0 then
      lists[i], lists.key, lists.blocks = { start = start, size = size }, key, lists.blocks or { [0] = string.sub(text, 13) }
    end
    start, lists.used = start + size, i
  end
  return lists
end

-- Returns the records of list i from a number, which counts from 0, up to the one before another.
local function recordsOf(lists, i, from, upTo)
  local list = lists[i]
  if from == upTo then
    return ''
  elseif list.text then
    return upTo - from == list.size and list.text or string.sub(list.text, 8 * from + 1, 8 * upTo)
  end
  return redis.call('GETRANGE', lists.key, string.format('%d', 12 + 8 * (list.start + from)), string.format('%d', 11 + 8 * (list.start + upTo)))
end

-- Returns the id, the sort and the age of a record; nil behind the last.
local function recordAt(lists, i, n)
  local list = lists[i]
  local text = list.text
  if n >= list.size then
    return nil
  elseif not text then
    n = list.start + n
    local block = (n - n % 64) / 64
    text, n = lists.blocks[block], n % 64
    if not text then
      text = redis.call('GETRANGE', lists.key, string.format('%d', 12 + 512 * block), string.format('%d', 523 + 512 * block))
      lists.blocks[block] = text
    end
  end
  local a, b, c, d, e, f, high, low = string.byte(text, 8 * n + 1, 8 * n + 8)
  local sort = f % 8
  return (((a * 256 + b) * 256 + c) * 256 + d) * 8192 + e * 32 + (f - sort) / 8, sort, 256 * high + low
end

-- Returns how many records of list i have an id below this one. It may be known that there are from.
local function countBefore(lists, i, id, from)
  local list = lists[i]
  local upTo = list.size
  from = from or 0
  if from == upTo then
    return from
  end
  -- Most searches end at one of the list's ends: at the oldest entry of the log, or at a new one.
  list.low = list.low or recordAt(lists, i, 0)
  if id <= list.low then
    return from
  end
  list.high = list.high or recordAt(lists, i, upTo - 1)
  if id >= list.high then
    return id > list.high and upTo or upTo - 1
  end
  while from < upTo do
    local middle = (from + upTo - (from + upTo) % 2) / 2
    if recordAt(lists, i, middle) < id then
      from = middle + 1
    else
      upTo = middle
    end
  end
  return from
end

-- Returns how many notifications after the read position count, given the number of entries from an ID on.
local function countUnmarked(lists, entries, from)
  return entries > 0 and entries - lists[1].size + countBefore(lists, 1, from) or 0
end

-- Returns how many notifications count although they are not after the read position, from the ID `oldest` on.
local function countUnreadAgain(lists, read, oldest)
  return lists[2].size > 0 and math.max(0, countBefore(lists, 2, read + 1) - countBefore(lists, 2, oldest)) or 0
end
