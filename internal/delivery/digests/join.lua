-- Adds a notification to the open window of a channel's lane, or opens one. One that has joined before stays where it is.
-- Another fallback of its group can still bring an open window forward, and make the group's code stronger.
-- A replacement that waits in a later window also joins the window `only`, whose digest has taken it along.
--
-- With events it is they that join, and the group notes that (inbox/owed.lua). Its item may then be in several windows.
--
--   code    of the notification's fallback
--   length  of the digest, ms
--   keep    how long the keys are needed, ms
--   group   the group's collapse key, or ''
--   origin  the id of the group's first item, or 0
--   events  as withState takes them, or ''. The key changes comes with them
--   opener  the name of the window, if it opens one
--   only    the only window that it may join, or ''
--   leaves  a window that it leaves, or 0
--   lane    as Lane.name returns it
--   at      when the lane's window closes, Unix ms, or 0 if length decides that
--   inOrder whether the lane is InOrder (lane.go)
--   urgent  whether the notification is urgent
--   oldAge  Store.OldAge, ms
--
-- Returns {window, when it closes, 1 if its lane has an hour or a pause, else 0}, or {} if the notification is gone or its window has ended.
-- It also returns {} if the window needs no further timer.

--#include inbox/clock.lua inbox/digits.lua inbox/owed.lua prune.lua
--#settings MOST_FIELDS MOST_THINGS STALE_AFTER WIDTH
--#keys windows members log changes?
--#args channel id code length:number keep:number group origin:number events opener only leaves lane at:number inOrder:bool urgent:bool oldAge:number

local keys = rowAt(1)
local call, windows, members, log = redis.call, keys.windows, keys.members, keys.log

if leaves ~= '0' then
  call('HDEL', windows, '') -- a full Redis accepts the writes below only after a deletion
end

local ordinary = string.match(lane, '^(.*)#') -- as in Lane.OrShared
if ordinary and not inOrder and call('HEXISTS', windows, channel .. '/' .. lane) == 0 then
  local prefix, others = channel .. '/' .. ordinary .. '#', 0
  for _, field in ipairs(call('HKEYS', windows)) do
    others = others + (string.sub(field, 1, #prefix) == prefix and 1 or 0)
  end
  lane = others < MOST_THINGS and lane or ordinary
end

local open = lane == '' and channel or channel .. '/' .. lane -- the field that names the open window

-- Returns a code with the stricter condition and the higher urgency of two.
local function strongest(new, old)
  local function later(order, a, b) return (string.find(order, a, 1, true) or 0) > (string.find(order, b, 1, true) or 0) and a or b end
  local after, unless, via, urgency, rest = string.match(new, '^(%d+)(.)(.)(.)(.*)')
  local oldUnless, oldUrgency = string.match(old, '^%d+(.).(.)')
  return after .. later('asrn', oldUnless, unless) .. via .. later('102', oldUrgency, urgency) .. rest
end

local function timerOf(window, closes)
  local itsLane = closes and call('HGET', windows, channel .. ' ' .. window .. ' l') or ''
  return closes and { window, closes, string.find(itsLane, '[@!]') and 1 or 0 } or {}
end

local opened = events ~= '' and call('HGET', windows, channel .. ' ' .. opener)
if opened and call('HGET', windows, open) ~= opener then -- the call is a retry
  return timerOf(opener, opened)
end

local joined
for _, member in ipairs(call('ZRANGEBYSCORE', members, id, id)) do
  local its, window = string.match(member, '^(%S+) (%d+)')
  if its == channel and events ~= '' then
    joined = window == call('HGET', windows, open) and member or joined
  elseif its == channel and window == leaves then
    joined = member
  elseif its == channel and (only == '' or only == window or not seriesIn(code)) then
    local closes = call('HGET', windows, channel .. ' ' .. window)
    if not closes or group == '' or call('HGET', windows, open) ~= window or now > closes + STALE_AFTER then
      return timerOf(window, closes)
    end
    joined = member
  end
end
local window = only ~= '' and only or call('HGET', windows, open)
local closes = window and tonumber(call('HGET', windows, channel .. ' ' .. window) or '')
local mayBeReplaced = events ~= '' or seriesIn(code) -- by a later event, or by a notification that continues its wait
local exists = mayBeReplaced and call('XLEN', log) > 0 or isStored(log, id)
if only ~= '' and not closes or not exists then
  return {}
end

local hasTimer = false
if closes and inOrder then
  -- This window takes members however overdue it is. Its timer may be running and miss the newcomer, so change the
  -- closing time, which gives it a new timer. A much later time keeps the newcomer from being given up with the older
  -- members. During retries the timer stays, because it counts for how long they have failed. A second one would make
  -- attempts too early, so the caller adds one only if the retries should have ended, and theirs may have been lost.
  if urgent then
    closes = now + length
  elseif call('HEXISTS', windows, channel .. ' ' .. window .. ' r') == 1 then
    hasTimer = now < closes + 2 * STALE_AFTER
  elseif now > closes + STALE_AFTER then
    closes = now + length
  elseif closes <= now then
    closes = closes - 1
  end
  if tonumber(id) < tonumber(call('HGET', windows, channel .. ' ' .. window .. ' o') or '0') then
    call('HSET', windows, channel .. ' ' .. window .. ' o', id)
  end
elseif not closes or only == '' and now > closes + STALE_AFTER then
  window, closes, joined = opener, now + length, events == '' and joined or nil
end

local function inWindow(_, passed) return channel .. '@' .. window .. passed .. ',' end
local function join(event) return withState(event, events, channel, inWindow) end
if events ~= '' and not rewriteEvents(keys.changes, digits(origin), join) then
  return {}
end

local earlier = string.find(lane, '!', 1, true) and call('HEXISTS', windows, channel .. ' ' .. window) == 1 and closes -- see Lane.Closes
closes = digits(at > 0 and math.min(at, earlier or at) or math.min(closes, now + length))
local name = channel .. ' ' .. window
if only == '' then -- which may be sealed
  call('HSET', windows, open, window, name, closes)
  if lane ~= '' then
    call('HSET', windows, name .. ' l', lane)
  end
end
local before, itsCode = string.match(group ~= '' and call('HGET', windows, name .. ' g' .. group) or '', '^(%d+) (.*)')

-- A window follows only the latest group of a key. No event joins an earlier one, so its last item becomes a member.
local followed = events ~= '' and before and tonumber(string.match(itsCode, ' (%d+)$') or '') or origin
local score = followed ~= origin and call('ZSCORE', keys.changes, 'o' .. digits(math.min(followed, origin)))
if score then
  local item = digits(score % WIDTH)
  call('ZADD', members, item, name .. ' ' .. item .. ' ' .. (followed < origin and itsCode or code))
end

local merged = before and origin > 0 and followed == origin and before + 0 >= origin and strongest(code, itsCode) or code
local entry = name .. ' ' .. id .. ' ' .. merged
call('ZADD', members, id, entry)
if joined and joined ~= entry then
  call('ZREM', members, joined)
end

local previous = before and before ~= id and followed == origin and name .. ' ' .. before .. ' ' .. itsCode
if followed <= origin and (before or (group ~= '' and call('HLEN', windows) < MOST_FIELDS)) then
  call('HSET', windows, name .. ' g' .. group, id .. ' ' .. merged)
elseif not before and origin > 0 then -- the window follows too many groups
  previous = findPrevious(members, name, id, digits(origin))
end

for _, key in ipairs({ windows, members }) do
  if call('PTTL', key) < keep then
    call('PEXPIRE', key, digits(keep))
  end
end

pruneOldest(members, windows, log, digits(now - keep))
pruneMembers(members, windows, log, name .. id, previous, now - oldAge)
return hasTimer and {} or { window, closes, at > 0 and 1 or 0 }
