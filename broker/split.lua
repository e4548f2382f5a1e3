-- Decides whether an event must start a new group. An item has the life and the buttons of its newest event, and an
-- event of another kind must lose neither to it. group is as loadGroup in group.lua returns it.

--#include start.lua inbox/frame.lua inbox/earlier.lua
--#settings RETENTION
--#fields ttl? eventKind?

-- Returns the frame of the event that a group holds at an index, or nil if it was recalled.
local function heldFrame(group, i)
  if i > group.known then
    return group.newFrames[i]
  elseif i == group.known then
    return group.frame
  end

  local member = earlierMember(group.box, idIn(group.events[i]) + 0)
  return member and string.match(member, '^e%d+ (.*)')
end

local function outlives(fields, time) return math.min(fields.expiresAt or math.huge, fields.ts + RETENTION) > time end

-- Reports whether a group counts an event of another kind than a row's, which lives longer than the row's ttl.
local function otherKindOutlives(group, n, kind)
  -- The life of a forgotten event is unknown, so it may be as long as the item's.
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

-- Reports whether a frame's message offers an action, as offerOf in inbox/action.go reads it.
local function hasButtons(frame)
  local ok, fields = pcall(cjson.decode, frame)
  if not ok then -- cjson rejects some strings that browsers accept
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

-- text is the tail of the row's frame.
local function needsNewGroup(group, n, text)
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
