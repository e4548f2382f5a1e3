-- Counts what is unread in a user's inbox, and keeps what differs from the read position.
--
-- A notification ends when its id falls below the horizon, the current time minus the retention. The
-- log is trimmed later, and by then its marks may have expired, so every read must apply the horizon.
-- While a shorter retention waits to delete, what is older than SHOWN is only left out of lists and counts.
--
-- Marks say how a notification differs (flags.lua). GONE ones are removed or expired. What is rarer is
-- in one zset (Keys.Changes in keys.go). A member's score is its sort, a number, times WIDTH, which is
-- 2^45, plus an id or a time:
--
--   HOLE                     the member is '-' and an id. All after it was removed, up to the
--                            score's id, so a client that has it misses nothing
--   CHANGED                  the member is 'c' and an id for its removal, or 'u' and an id for its last
--                            update. The score has the time of the change, or the newest id if that
--                            is later
--   COLLAPSE                 the member is 'k' and a collapse key with its workspace (collapse.go). The
--                            score has the id of the last notification with it. For 'w' see series.lua
--   EXPIRED                  the member is 'x' and an id. That notification has expired while it
--                            was unread, and the backend must be told (expire.lua)
--   REACHED                  the member is 's', an id, and what became of a message that was sent
--                            as the notification's fallback (reached.lua)
--   RUN                      what consecutive members of REACHED have in common (runs.go)
--   GROUP                    the actors and the fallback of the group whose newest item has the
--                            score's id (broker/group.lua)
--   PLANS                    what has become of a group's fallbacks (plans.lua)
--   EARLIER                  an event of a group, which a later one has replaced (earlier.lua)
--   RELABELED                the member is 'l', an id, a space and the kind that the item has since an
--                            event of its group was recalled. The log and the index have the old one
--   REMOVER                  the member is 'b', the id of a removed notification, a space and the id of the
--                            one that replaced it, 0 for a recall. The score has the time of that change.
--                            A replacement has no member if that time is the newer id, as it usually is
--
-- Every mark and every collapse runs this code, so it avoids what Redis's Lua makes expensive. Loading an
-- entry of the log costs as much as nine simple commands. Formatting a number or making a table costs
-- nearly one, and tonumber parses a string twice where + 0 does so once.

--#include clock.lua digits.lua entry.lua flags.lua markrecord.lua tell.lua life.lua sourcesfield.lua
--#settings SHOWN LIFETIME WIDTH STORED_PREV UNMARKED READ UNREAD ARCHIVED ARCHIVED_READ ARCHIVED_UNREAD
--#settings BADGE_FIELD SOURCES_FIELD
--#keys log state expiring changes flags

local function idOf(entry) return string.sub(entry[1], 1, -3) + 0 end

-- Returns the id before an entry. It is in the head of the frame, so the first match is the right one.
local function prevOf(entry)
  return string.match(entry[2][FRAME], STORED_PREV .. '(%d+)') + 0
end

-- Returns the range of scores of a sort, from an id on, up to another one or the last.
local function span(sort, from, upTo)
  return digits(sort * WIDTH + from), digits(sort * WIDTH + (upTo or WIDTH - 1))
end

-- Returns the inbox whose keys a row has. tell needs the row's field user, the escaped id, and sharded says
-- whether it may use the sharded channel.
local function openInbox(row, sharded)
  local s = redis.call('HMGET', row.state, 'last', 'seq', 'read', 'seen', 'changed', BADGE_FIELD, SOURCES_FIELD)
  local box = {
    log = row.log, state = row.state, expiring = row.expiring, presence = row.presence, changes = row.changes,
    edits = row.edits, flags = row.flags, reads = row.reads, user = row.user, sharded = sharded,
    horizon = now < LIFETIME and 0 or now - LIFETIME + 1, last = (s[1] or 0) + 0, seq = (s[2] or 0) + 0,
    read = (s[3] or 0) + 0, seen = (s[4] or 0) + 0, changed = (s[5] or 0) + 0,
    sources = s[7] and validSources(s[7], s[5]),
    altered = false, badge = s[6], -- with more than 16 fields the table has room for those that are added later
  }
  if s[1] then
    texts[box.last + 0.5] = s[1]
  else -- the state was lost: count what the log still has
    local newest = redis.call('XREVRANGE', box.log, '+', '-', 'COUNT', '1')[1]
    if newest then
      box.last, box.seq = idOf(newest), newest[2][NUMBER] + 0
    end
  end
  return box
end

-- Returns the number of the list (flags.lua) in which a mark belongs.
local function listOf(box, id, sort)
  return sort == UNREAD and 2 or sort == ARCHIVED_UNREAD and 3 or sort ~= UNMARKED and id > box.read and 1 or 4
end

-- Sets marks, which are changed at that time. They are sorts by id, false to have no record. Nothing is
-- written before saveMarks.
local function setMarks(box, marks, time)
  local lists, ids = box.lists, {}
  for id, sort in pairs(marks) do
    ids[#ids + 1] = id
    lists.used = math.max(lists.used, sort and listOf(box, id, sort) or 0)
  end
  if ids[2] then
    table.sort(ids)
  end
  for i = 1, lists.used do
    local size, from, parts = lists[i].size, 0, nil
    for j = 1, #ids do
      local id = ids[j]
      local sort, n = marks[id], countBefore(lists, i, id, from)
      local here = sort and i == listOf(box, id, sort)
      local there = n < size and recordAt(lists, i, n) == id
      if here or there then
        parts = parts or {}
        parts[#parts + 1] = recordsOf(lists, i, from, n) .. (here and recordOf(id, sort, time) or '')
        from = there and n + 1 or n
      end
    end
    if parts then
      local text = (parts[2] and table.concat(parts) or parts[1]) .. recordsOf(lists, i, from, size)
      lists[i], box.altered = { text = text, size = #text / 8, low = false }, true
    end
  end
end

local function loadMarks(box)
  local lists = box.lists or readLists(box.flags)
  box.lists = lists
  return lists
end

-- Writes the marks, if they were changed. A SETRANGE would be shorter, but makes Redis reserve as much
-- memory again. If more may be written, the key stays for a moment without marks: while its slot migrates,
-- a script cannot create it again. keepLife says that the key lives long enough.
local function saveMarks(box, more, keepLife)
  if not box.altered then
    return
  end
  local lists = box.lists
  for i = 1, lists.used do
    local list = lists[i]
    list.text = list.text or recordsOf(lists, i, 0, list.size) -- its place in the string is about to change
  end
  local a, b, c, d = lists[1], lists[2], lists[3], lists[4]
  if a.size + b.size + c.size + d.size == 0 then
    if not more or redis.pcall('SET', box.flags, string.rep('\0', 12), 'PX', '1').err then -- a full Redis only deletes
      redis.call('DEL', box.flags)
    end
  else
    local sizes = bytesOf(a.size) .. bytesOf(b.size) .. bytesOf(c.size) .. bytesOf(d.size)
    local text = sizes .. a.text .. b.text .. c.text .. d.text
    if keepLife then
      redis.call('SET', box.flags, text, 'KEEPTTL')
    else
      redis.call('SET', box.flags, text, 'PX', lifeOf(box))
    end
  end
  box.altered = false
end

-- Returns a notification's mark, nil without one.
local function markOf(box, id)
  local lists = loadMarks(box)
  for i = 1, lists.used do
    if lists[i].size > 0 then
      local found, sort = recordAt(lists, i, countBefore(lists, i, id))
      if found == id then
        return sort
      end
    end
  end
end

-- Returns whether a notification is read, and whether it is archived.
local function standing(box, id, mark)
  local read = id <= box.read
  if mark == READ or mark == ARCHIVED_READ then
    read = true
  elseif mark == UNREAD or mark == ARCHIVED_UNREAD then
    read = false
  end
  return read, mark == ARCHIVED or mark == ARCHIVED_READ or mark == ARCHIVED_UNREAD
end

-- Returns how many notifications after an id count: they are neither gone, read nor archived. The id is
-- the read position or after it. Entries are numbered, so the first one gives their count.
local function countAfter(box, id)
  local first, from = box.first, box.oldest
  if first and from <= id then
    first = id < box.last and redis.call('XRANGE', box.log, digits(id + 1), '+', 'COUNT', '1')[1]
    from = first and idOf(first)
  end
  if not first then
    return 0
  end
  return countUnmarked(box.lists, box.seq - first[2][NUMBER] + 1, from)
end

-- Returns the numbers of unread and of unseen notifications. Call tidy before.
local function counts(box)
  local unread, lists = countAfter(box, box.read), box.lists
  local unseen = box.seen > box.read and countAfter(box, box.seen) or unread
  return unread + countUnreadAgain(lists, box.read, math.max(0, now - SHOWN + 1)), unseen
end

-- Returns the ms until the next notification ends, 0 without any. Call tidy before.
local function timeLeft(box)
  if not box.first then
    return 0
  end
  local soonest = redis.call('ZRANGEBYSCORE', box.expiring, '(' .. digits(now), '+inf', 'WITHSCORES', 'LIMIT', '0', '1')[2]
  return math.min(soonest and soonest + 0 or math.huge, box.oldest + SHOWN) - now
end

-- Returns the values of a State (readState in state.go). Call tidy before.
local function stateOf(box, unread, unseen, moved)
  return {
    digits(box.last), digits(box.read), digits(unread), digits(unseen), digits(box.changed), moved and '1' or '0',
    digits(box.first and box.oldest or 0), digits(timeLeft(box)), digits(box.length),
  }
end

-- Returns the end of a frame that tells the counts of the notifications up to last.
local function tail(last, unread, unseen)
  return ',"last":' .. digits(last) .. ',"unread":' .. digits(unread) .. ',"unseen":' .. digits(unseen) .. '}'
end

local function hasBell(entry) return entry[2][ENDS] ~= '1' end -- see emailonly.go

-- Returns a notification's entry, and when it expires, 0 for never. Returns nil if it is gone.
local function entryOf(box, id)
  local entry = id == box.oldest and box.first
  if not entry and id >= box.horizon then
    local text = digits(id)
    entry = redis.call('XRANGE', box.log, text, text)[1]
  end
  local ends = entry and (entry[2][ENDS] or 0) + 0
  if ends == 1 then -- its own end is the fifth field
    ends = (string.match(entry[2][FRAME], '^[^,]+,[^,]+,[^,]+,[^,]+,"expiresAt":(%d+)') or 0) + 0
  end
  if entry and (ends == 0 or ends > now) then
    return entry, ends
  end
end

-- Returns the time of a change, which is later than those of all changes before.
local function nextChange(box)
  box.changed = math.max(now, box.last, box.changed + 1)
  return box.changed
end
