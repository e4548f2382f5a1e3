-- Part of the publish script for groups. A group combines several notifications, called its events, into one inbox
-- item. This file decides whether a new event must start a new group instead of joining the existing one.
--
-- A group has one kind. Its inbox item takes the ttl of its newest event, so an event starts a new group if joining
-- would shorten the life of an earlier event. It also starts one if the group has no room for another class of pending
-- events (hold.lua).
--
-- In this file, `group` is the result of loadGroup in group.lua, and `n` is the new event's row of arguments
-- (start.lua). A frame is the JSON of a stored notification. A group stores ("holds") only some of its events, and
-- merely counts the others, which are called forgotten (inbox/earlier.lua).

--#include start.lua inbox/frame.lua inbox/earlier.lua inbox/flow.lua
--#settings RETENTION MIXES_KINDS
--#fields tail ttl? eventKind? eventRule?

-- The maximum number of classes that have pending events in one group. The group holds a few events of each class.
local MAX_CLASSES = 100

-- Returns the frame of the group's event at index `i`, or nil if the frame is gone or must never be shown again.
local function heldFrame(group, i)
  if i > group.known then
    return group.newFrames[i]
  elseif i == group.known then
    return group.frame
  end

  local member = earlierMember(group.box, idIn(group.events[i]) + 0)
  return member and string.match(member, '^e%d+ (.*)')
end

-- Returns when the notification with the given fields ends, by its ttl or by the retention.
local function endOf(fields) return math.min(fields.expiresAt or math.huge, fields.ts + RETENTION) end

-- Returns the number of forgotten events that the member 'z' covers, and the latest of their ends.
local function forgottenEnds(members)
  local count, latest = string.match(members.z or 'z0 0 0', ' (%d+) (%d+)')
  return count + 0, latest + 0
end

-- Adds a forgotten event's end to the member 'z', which a group only has once it has forgotten an event with a ttl.
local function noteEnd(members, frame)
  if members.z or string.find(frame, ',"expiresAt":', 1, true) then
    local count, latest = forgottenEnds(members)
    members.z = string.format('z%s %d %d', string.sub(members.o, 2), count + 1, math.max(latest, endOf(fieldsOf(frame))))
  end
end

-- Reports whether an event of the group may end later than `time`. `item` has the fields of the group's inbox item.
local function outlives(group, item, time)
  local covered, latest = forgottenEnds(group.members)
  -- The other forgotten events had no ttl, or an older release has forgotten them without noting their ends.
  if group.tally.count - #group.events > covered then
    latest = item.ts + RETENTION
  end
  if latest > time then
    return true
  end

  for i = 1, #group.events do
    local frame = heldFrame(group, i)
    if frame and endOf(fieldsOf(frame)) > time then
      return true
    end
  end
  return false
end

-- Reports whether a group, or the last item with its key, has an event of another kind than the new event `n`. Release
-- 0.14.0 and earlier ones have stored groups with several kinds, which therefore take no more events.
local function hasOtherKind(group, n)
  if MIXES_KINDS then
    return false
  end

  local forgotten, kind = group.forgottenKinds, nil
  if forgotten ~= '.' and forgotten ~= '?' and forgotten ~= n.eventKind then
    return true
  end

  for _, event in ipairs(group.events) do
    kind = string.match(event, ' (%S+)')
    if kind and kind ~= n.eventKind then
      return true
    end
  end

  return not kind and group.lastFrame and flowOf(group.lastFrame) ~= flowOf(',' .. n.tail)
end

-- Reports whether the new event `n` would give the group more than MAX_CLASSES classes with pending events.
local function exceedsClasses(group, n)
  if not n.fallback or #group.events < MAX_CLASSES then
    return false
  end

  local own, seen, count = ' ' .. n.eventKind .. ' ' .. n.eventRule .. ' ', {}, 0
  for i = #group.events, 1, -1 do
    local class = isOwed(group.events[i]) and classOf(group.events[i])
    if class == own then
      return false
    elseif class and not seen[class] then
      seen[class], count = true, count + 1
    end
  end
  return count >= MAX_CLASSES
end

-- Reports whether the new event `n` must start a new group, although the existing one has its kind.
local function needsNewGroup(group, n)
  if exceedsClasses(group, n) then
    return true
  end

  local frame = n.ttl and heldFrame(group, #group.events)

  -- The tolerance keeps events with one deadline together, although a ttl is rounded and a request takes time.
  return frame and outlives(group, fieldsOf(frame), now + n.ttl + math.max(2000, math.min(n.ttl / 10, 60000)))
end
