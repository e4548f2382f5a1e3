-- Functions that read and change which fallbacks are still pending ("owed") for each event of a group. That is stored
-- in a note after the event's ID, in the group's member 'h' (earlier.lua). An event has one of three forms, each of
-- which begins with '-' instead of '+' if the event has no actor:
--
--   +<id>                                                 It has no note, because an older release wrote it.
--   +<id> <kind>                                          It has no fallback.
--   +<id> <kind> <rule> <planner> <forgotten> <channels>  It has a fallback.
--
--   kind       A hash of the event's kind, or '?'.
--   rule       Its fallback and urgency (EventNote in groupevent.go). Events with the same `kind` and `rule` form a
--              class.
--   planner    Its ID minus its planner's ID. The planner is the event under whose ID its fallback is queued, which can
--              be the event itself. Several events can share one entry in the queue of fallbacks.
--   forgotten  The number of older events of its class that the group no longer stores, and that were pending when it
--              dropped them. This event represents them.
--   channels   Its state on each channel, followed by '!' until the planner's entry is due.
--
-- While the event is pending on a channel, its state there is the channel's name, then '@' and the window if it has
-- joined a digest, then '?' if a message about later events has left it out, and then ','. Once a digest has listed the
-- event, the state is '<channel>@<window>;'. If it stops being pending in any other way, the state is removed.
--
-- Release 0.7.0 ignores the notes, and drops them all when it adds or recalls an event.

local EVENT = '[+-]%d+[^+-]*'

local function idIn(event) return string.match(event, '%d+') end

local function isOwed(event) return string.find(event, ',', 1, true) ~= nil end

-- Returns the ID of an event's planner, or nil if the event has no fallback.
local function plannerOf(event)
  local id, offset = string.match(event, '^.(%d+) %S+ %S+ (%d+)')
  return id and id - offset
end

-- classOf, forgottenIn and standingFor take an event that has a fallback, or just its note.

local function classOf(event) return string.match(event, ' %S+ %S+ ') end

local function forgottenIn(event) return string.match(event, ' (%d+) %S*$') + 0 end

-- Returns the event with its count of forgotten events raised by `more`.
local function standingFor(event, more)
  local head, own, channels = string.match(event, '^(.*) (%d+) (%S*)$')
  return head .. ' ' .. (own + more) .. ' ' .. channels
end

-- Replaces each held event of a group by the result of calling `rewrite` on it. `origin` is the ID of the group's first
-- event. Returns false if there is no such group.
local function rewriteEvents(changes, origin, rewrite)
  local score = redis.call('ZSCORE', changes, 'o' .. origin)
  if not score then
    return false
  end

  for _, member in ipairs(redis.call('ZRANGEBYSCORE', changes, score, score)) do
    local rewritten = string.sub(member, 1, 1) == 'h' and string.gsub(member, EVENT, rewrite) or member
    if rewritten ~= member then
      -- Remove first, because a full Redis accepts ZADD only if the script has already run a write command.
      redis.call('ZREM', changes, member)
      redis.call('ZADD', changes, score, rewritten)
    end
  end
  return true
end

-- Returns the event with a new state on the given channel. The event is unchanged unless it is pending on that channel
-- and its ID is in `ids`, a string with a space before and after each ID. The function `restate` returns the new state.
-- Its arguments are the old state's '@<window>' and '?', each of which may be ''.
local function withState(event, ids, channel, restate)
  if not string.find(ids, ' ' .. idIn(event) .. ' ', 1, true) then
    return event
  end

  local from, upTo, window, passed = string.find(event, '[ ,;]' .. channel .. '([@%d]*)(%??),')
  if not from then
    return event
  end
  return string.sub(event, 1, from) .. restate(window, passed) .. string.sub(event, upTo + 1)
end
