-- Merges the digest window of a single resource into the shared window, which collects the user's notifications about
-- any resource in the same workspace. A window collects the notifications ("members") for one digest.
--
-- A user can have several windows open on a channel, one for each category ("lane", see lane.go). A resource's lane is
-- named '<shared lane>#<resource>'. If the shared lane has no open window, or its window is overdue by more than
-- STALE_AFTER, the resource's window becomes the shared window instead.
--
-- The script works in a full Redis. digests.go describes the keys `windows` and `members`.
--
--   channel, window  the resource's window
--   length           the merged window closes at most this many ms from now
--   keep             how long the keys are needed, ms
--
-- Returns {the merged window, when it closes}. Returns {} if the window has ended, was merged before, or does not
-- belong to a resource.

--#include inbox/clock.lua inbox/digits.lua inbox/owed.lua redisx/lifetime.lua
--#settings STALE_AFTER
--#keys windows members changes
--#args channel window length:number keep

local keys = rowAt(1)
local call, windows, members = redis.call, keys.windows, keys.members
local name = channel .. ' ' .. window
local own = call('HGET', windows, name .. ' l') or ''
local lane = string.match(own, '^(.*)#')
if not lane then
  return {}
end

-- A group combines several notifications, called its events, and records which window each event has joined
-- (inbox/owed.lua). If `member` stands for a group, this function changes those records from the resource's window to
-- the window `target`.
local function moveEvents(member, target)
  local origin = string.match(member, '^%d+ %S+ (%d+)$')
  if origin then
    rewriteEvents(keys.changes, origin, function(event)
      return (string.gsub(event, '([ ,;]' .. channel .. '@)' .. window, '%1' .. target))
    end)
  end
end

-- Moves all members of the resource's window to the window `target`, and deletes the resource's window.
local function moveMembers(target)
  local from, to = name .. ' ', channel .. ' ' .. target .. ' '
  for _, member in ipairs(call('ZRANGE', members, '0', '-1')) do
    if string.sub(member, 1, #from) == from then
      local rest = string.sub(member, #from + 1)
      call('ZADD', members, string.match(rest, '%d+'), to .. rest)
      call('ZREM', members, member)
      moveEvents(rest, target)
    end
  end

  for _, field in ipairs(call('HKEYS', windows)) do
    if string.sub(field, 1, #from) == from then
      -- Each remaining field with this prefix is for a group of notifications in the window. Its value has the ID of
      -- the group's inbox item, in the same form as `rest` above.
      local member = call('HGET', windows, field)
      call('HSETNX', windows, to .. string.sub(field, #from + 1), member)
      call('HDEL', windows, field)
      moveEvents(member, target)
    end
  end
  call('HDEL', windows, name)
end

call('HDEL', windows, name .. ' l', name .. ' r', name .. ' s')
if call('HGET', windows, channel .. '/' .. own) == window then
  call('HDEL', windows, channel .. '/' .. own)
end

local open = lane == '' and channel or channel .. '/' .. lane
local target = call('HGET', windows, open)
local closes = target and tonumber(call('HGET', windows, channel .. ' ' .. target) or '')

if closes and now <= closes + STALE_AFTER then
  moveMembers(target)
else
  target, closes = window, math.huge
  if lane ~= '' then
    call('HSET', windows, name .. ' l', lane)
  end
end

closes = digits(math.min(closes, now + length))
call('HSET', windows, open, target, channel .. ' ' .. target, closes)
call('PEXPIRE', windows, longerLife(windows, keep))
call('PEXPIRE', members, longerLife(members, keep))
return { target, closes }
