-- Part of the publish script for groups. A group combines several notifications, called its events, into one inbox
-- item. This file decides whether a new event must start a new group instead of joining the existing one.
--
-- A group's inbox item takes the ttl and the buttons of its newest event. So an event starts a new group if joining
-- would shorten the life of an event of another kind, or would hide that event's unused buttons. It also starts
-- one if the group has no room for another class of pending events (hold.lua).
--
-- In this file, `group` is the result of loadGroup in group.lua, and `n` is the new event's row of arguments
-- (start.lua). A frame is the JSON of a stored notification. A group stores ("holds") only some of its events, and
-- merely counts the others, which are called forgotten (inbox/earlier.lua).

--#include start.lua inbox/frame.lua inbox/earlier.lua
--#settings RETENTION
--#fields ttl? eventKind? eventRule?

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

-- Reports whether the notification with the given fields expires later than `time`, considering both its ttl and the
-- retention.
local function outlives(fields, time) return math.min(fields.expiresAt or math.huge, fields.ts + RETENTION) > time end

-- Reports whether the group may have an event of another kind that would outlive the new event `n`. `kind` is the new
-- event's kind.
local function otherKindOutlives(group, n, kind)
  -- A forgotten event's ttl is unknown, so assume that a forgotten event of another kind lives longer.
  if group.tally.count > #group.events and group.forgottenKinds ~= '.' and group.forgottenKinds ~= n.eventKind then
    return true
  end

  for i, event in ipairs(group.events) do
    local frame = string.match(event, ' (%S+)') ~= n.eventKind and heldFrame(group, i)
    local fields = frame and fieldsOf(frame)
    if fields and fields.kind ~= kind and outlives(fields, now + n.ttl) then
      return true
    end
  end
  return false
end

-- Reports whether a frame's message has a button, which is an element of `actions` that has an ID. This must agree with
-- offerOf in inbox/action.go.
local function hasButtons(frame)
  local ok, fields = pcall(cjson.decode, frame)
  -- cjson rejects some strings that browsers accept. Assume that such a message has buttons.
  if not ok then
    return true
  end

  local actions = type(fields.message) == 'table' and fields.message.actions
  for _, action in ipairs(type(actions) == 'table' and actions or {}) do
    if type(action) == 'table' and type(action.id) == 'string' and action.id ~= '' then
      return true
    end
  end
  return false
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

-- Reports whether the new event `n` must start a new group. `text` is the last part of the event's frame, as
-- notify.AppendTail writes it.
local function needsNewGroup(group, n, text)
  if exceedsClasses(group, n) then
    return true
  end

  local frame = heldFrame(group, #group.events)
  local mayHaveButtons = frame and string.find(frame, '"actions"', 1, true)
  if not frame or not (n.ttl or mayHaveButtons) then
    return false
  end

  local item = fieldsOf(frame)
  local kind = fieldsOf('{' .. text).kind
  if mayHaveButtons and item.kind ~= kind and not item.action and hasButtons(frame) then
    return true
  end

  return n.ttl and outlives(item, now + n.ttl) and otherKindOutlives(group, n, kind)
end
