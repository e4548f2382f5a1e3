-- Functions that record what a group still knows about its forgotten events. A group combines several notifications,
-- called its events, into one inbox item. It stores only some of them, and merely counts the others, which are called
-- forgotten (earlier.lua).
--
-- A forgotten event leaves a trace, so that a recall can still take it out of the group (forgotten.lua). A
-- trace is a member of the sort PLANS (plans.lua), because release 0.12.0 ignores unknown members of that sort, and
-- deletes them with their group. tracePattern in traces.go reads the same format:
--
--   1f<id> <ref> <kind hash> <rule> <copy> <actor>"<kind>
--
--   ref        The first 12 digits of the SHA-1 of the event's `ref`, or '-' if it has none. Release 0.14.0 stored
--              the SHA-1 of '' instead, and no actor.
--   kind hash  As in the event's note (owed.lua).
--   rule       As in the event's note, or '-' if the event had no pending fallback when it was forgotten.
--   copy       'b' if the event is the user's copy of a broadcast, and otherwise '-'.
--   actor      The ID of the event's actor, escaped as in a frame. It is empty if the event has no actor.
--   kind       The event's kind, if it has a `ref`.

--#include frame.lua tally.lua owed.lua

-- Only a group's first events leave traces, which limits the memory that a group takes.
local MAX_TRACES = 1000
-- `group.forgottenKinds` lists the kinds of the forgotten events. Once the list has this many bytes, adding another
-- kind replaces the whole list with '*', which means any kind.
local MOST_KIND_BYTES = 64

-- Adds a forgotten event's kind to `group.forgottenKinds`, whose format is in inbox/earlier.lua.
local function noteForgotten(group, kind)
  local kinds = group.forgottenKinds
  if kinds == '?' or kinds == '*' then
    return
  elseif not kind or kind == '?' then
    group.forgottenKinds = '*'
  elseif kinds == '.' then
    group.forgottenKinds = kind
  elseif not string.find('/' .. kinds .. '/', '/' .. kind .. '/', 1, true) then
    group.forgottenKinds = #kinds < MOST_KIND_BYTES and kinds .. '/' .. kind or '*'
  end
end

-- Returns the trace of an event, or nil if it leaves none. `event` is the event's text in the member 'h' (earlier.lua).
local function newTrace(event, frame)
  local fields = fieldsOf(frame)
  if fields.group.count > MAX_TRACES then
    return nil
  end

  local actor = string.sub(event, 1, 1) == '+' and actorID(readTally(frame).actors[1])
  local class = isOwed(event) and classOf(event) or ' ' .. (string.match(event, ' (%S+)') or '?') .. ' - '
  local ref = fields.ref and string.sub(redis.sha1hex(fields.ref), 1, 12) or '-'
  local copy = fields.broadcast and 'b ' or '- '
  return '1f' .. idIn(event) .. ' ' .. ref .. class .. copy .. (actor or '') .. '"' .. (fields.ref and fields.kind or '')
end
