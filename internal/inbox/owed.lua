-- Functions that read and change which fallbacks are still pending ("owed") for each event of a group. A group is a
-- series of notifications ("events") that the inbox shows as one item. A fallback is the rule for contacting the user
-- outside the app, for example by email.
--
-- A group lists its stored events in one string, which begins with 'h' and is a member of the user's sorted set
-- `changes` (earlier.lua). In that string, each event's ID is followed by a note about the event. An event has one of
-- three forms, each of which begins with '-' instead of '+' if the event has no actor:
--
--   +<id>                                                 It has no note, because an older release wrote it.
--   +<id> <kind>                                          It has no fallback.
--   +<id> <kind> <rule> <planner> <forgotten> <channels>  It has a fallback.
--
--   kind       A hash of the event's kind, or '?'.
--   rule       A code for the event's fallback and urgency (EventNote in groupevent.go). Events with the same `kind`
--              and `rule` form a class.
--   planner    The event's ID minus its planner's ID. Several events can share one entry in the queue of fallbacks.
--              The planner is the event under whose ID that entry is queued, and can be this event itself.
--   forgotten  The number of older events of the same class that the group no longer stores, and whose fallbacks were
--              pending when the group dropped them. This event represents them.
--   channels   The event's state on each channel of its fallback. A '!' follows the states until the planner's entry
--              in the queue is due.
--
-- The state on a channel has one of these forms, in which `window` is the ID of the digest that the event has joined:
--
--   <channel>,           The event is pending.
--   <channel>@<window>,  The event is pending, and has joined a digest.
--   <channel>@<window>;  The digest has been sent, and has listed the event.
--
-- A '?' before the ',' means that a message about later events was sent without this event. If the event stops being
-- pending for any reason other than being listed in a digest, its state on that channel is removed.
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

-- Replaces each stored event of a group by the result of calling `rewrite` on it. `origin` is the ID of the group's
-- first event. Returns false if there is no such group.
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
-- and its ID is in `ids`, a string with a space before and after each ID. The function `restate` must return the new
-- state. It is called with two parts of the old state: the '@<window>' and the '?'. A missing part is passed as ''.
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
