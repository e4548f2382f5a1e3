-- Collapse keys: a notification replaces the user's unread one with the same key in the same workspace.
-- collapseKey is as inbox.ScopedCollapseName returns it.

--#include start.lua inbox/inbox.lua inbox/edits.lua inbox/changeset.lua inbox/tidy.lua inbox/remove.lua
--#include series.lua if SERIES
--#settings SERIES CLUSTERED SHARDED COLLAPSE WIDTH RETENTION SLACK MAXLEN GROUP_MARK
--#fields user collapseKey?

-- By log, what group.lua has just looked up: { collapseKey, box, old, entry }, where old is the id that had the
-- key. The next collapse there takes it, and need not read the same again.
local lookedUp = {}

local newest = {} -- by log, the last entry that this call has stored
local collapsed = false -- this call has replaced something, or tried to

-- A collapse may have emptied one of these keys. While the slot migrates, it is then on the other server.
local function requireKeys(n)
  if CLUSTERED and collapsed and type(redis.pcall('EXISTS', n.expiring, n.edits, n.flags)) == 'table' then
    error('TRYAGAIN the slot is migrating', 0)
  end
end

local function noteEntry(n, entry) newest[n.log] = entry end

-- Returns the id of the last notification with a row's collapse key, or false.
local function holderOfKey(n)
  local score = redis.call('ZSCORE', n.changes, 'k' .. n.collapseKey)
  return score and score - COLLAPSE * WIDTH
end

-- Returns the name under which the index should have an entry that it has led to. Release 0.13.0 and earlier ones index
-- a key without its workspace.
local function scopedName(n, entry)
  if string.sub(n.collapseKey, 1, #GROUP_MARK) == GROUP_MARK then
    return n.collapseKey
  end

  local frame = entry[2][FRAME]
  local _, last = string.find(frame, ',"message":', 1, true)
  local workspace = string.match(string.sub(frame, 1, last), ',"workspace":(".-)","%a') -- the name may have quotes too
  return string.match(n.collapseKey, '^[^"]*') .. (workspace or '')
end

-- Removes the notification old in favor of id, if it is unread and has the same workspace. Returns old if so.
local function removeUnread(n, id, old, known)
  local box = known.box or openInbox(n, SHARDED)
  local last = newest[n.log]
  box.last, box.seq, box.length = last.id + 0, last.seq, box.length and box.length + last.seq - box.seq
  local read, archived = standing(box, old, markOf(box, old))
  if read or archived then
    return
  end

  tidy(box, true)
  local entry = old ~= box.oldest and known.entry or entryOf(box, old)
  if not entry then
    return
  end

  local name = scopedName(n, entry)
  if name ~= n.collapseKey then -- its own workspace must still find it
    redis.call('ZADD', n.changes, 'NX', digits(COLLAPSE * WIDTH + old), 'k' .. name)
    return
  end

  local coming = id == box.last and 1 or countAfter(box, id - 1) -- the new one and the rest of its request, which clients get next
  local unread, unseen = remove(box, old, entry, id)
  local quiet = n.quiet and ',"quiet":true' or ''
  tell(box, '{"type":"recall","id":' .. digits(old) .. quiet .. tail(id - 1, unread - coming, unseen - coming))
  return old
end

-- Gives the collapse key to the notification that was stored as id, and removes the one that had it, if that
-- is unread and keepsOlder (split.lua) is not set. known is from lookedUp, or empty.
local function replaceOlder(n, id, known, keepsOlder)
  local old = known.old
  if old == nil then
    old = holderOfKey(n)
  end
  redis.call('ZADD', n.changes, digits(COLLAPSE * WIDTH + id), 'k' .. n.collapseKey)
  -- A log's expiry moves once in each period of SLACK ms, so that of the zset need not move more often.
  if not old or old - old % SLACK ~= now - now % SLACK then
    keepChanges({ log = n.log, changes = n.changes })
  end
  if not old then -- collapse forgets the keys that the log's length has ended
    redis.pcall('ZREMRANGEBYSCORE', n.changes, span(COLLAPSE, 0, now - RETENTION - 1))
  end
  if old and keepsOlder then -- for WasSplit in digests/follow.go; it is forgotten as the older one's key would be
    redis.call('ZADD', n.changes, digits(COLLAPSE * WIDTH + old), 'k' .. n.collapseKey .. ' split')
  end
  local replaced = old and old ~= id and not keepsOlder and removeUnread(n, id, old, known)
  if SERIES and n.series then
    extendSeries(n, id, replaced)
  end

  local key = string.match(n.collapseKey, '^(.-)"')
  local unscoped = key and redis.call('ZSCORE', n.changes, 'k' .. key)
  if unscoped then
    removeUnread(n, id, unscoped - COLLAPSE * WIDTH, {})
  end
end

-- Lets a stored notification replace its predecessor, and then trims the log, which append has not done. A
-- failure changes nothing for the new notification.
local function collapse(n, entry)
  if n.collapseKey then
    local known = lookedUp[n.log]
    collapsed, lookedUp[n.log] = true, nil
    pcall(replaceOlder, n, entry.id + 0, known and known.collapseKey == n.collapseKey and known or {}, entry.keepsOlder)
  end
  if entry == newest[n.log] and entry.cuts and redis.pcall('XTRIM', n.log, 'MAXLEN', MAXLEN) ~= 0 then
    forgetTrimmed(n, COLLAPSE)
  end
end
