-- What a group still owes for each of its events. It is in notes after their ids in the member 'h' (earlier.lua):
--
--   +<id>                                                 no note: an earlier release has written the member
--   +<id> <kind>                                          the event has no fallback
--   +<id> <kind> <rule> <planner> <forgotten> <channels>  it has one
--
--   kind       a digest of its kind, or '?'
--   rule       its fallback and urgency (EventNote in groupevent.go). Events with the same kind and rule are a class
--   planner    its id minus that of the event whose entry in the queue of fallbacks stands for it
--   forgotten  how many owed events of its class it stands for, which the group no longer holds
--   channels   for each on which it is owed: the name, '@' and the window if it has joined one, '?' if a message about
--              later events has left it out, and ','. Once a digest has listed it, it ends with ';' instead. After the
--              last comes '!' until the entry is due
--
-- Release 0.7.0 reads past the notes, and drops them all when it adds or recalls an event.

local EVENT = '[+-]%d+[^+-]*'

local function idIn(event) return string.match(event, '%d+') end

local function isOwed(event) return string.find(event, ',', 1, true) ~= nil end

-- Returns the id of an event's planner, or nil.
local function plannerOf(event)
  local id, offset = string.match(event, '^.(%d+) %S+ %S+ (%d+)')
  return id and id - offset
end

-- The next three take an event that has a fallback, or its note.

local function classOf(event) return string.match(event, ' %S+ %S+ ') end

local function forgottenIn(event) return string.match(event, ' (%d+) %S*$') + 0 end

-- Returns an event that stands for some more forgotten ones.
local function standingFor(event, more)
  local head, own, channels = string.match(event, '^(.*) (%d+) (%S*)$')
  return head .. ' ' .. (own + more) .. ' ' .. channels
end

-- Replaces each event of the group with an origin by what rewrite returns. Returns false if there is no such group.
local function rewriteEvents(changes, origin, rewrite)
  local score = redis.call('ZSCORE', changes, 'o' .. origin)
  if not score then
    return false
  end

  for _, member in ipairs(redis.call('ZRANGEBYSCORE', changes, score, score)) do
    local rewritten = string.sub(member, 1, 1) == 'h' and string.gsub(member, EVENT, rewrite) or member
    if rewritten ~= member then
      redis.call('ZREM', changes, member) -- a full Redis accepts ZADD only after a deletion
      redis.call('ZADD', changes, score, rewritten)
    end
  end
  return true
end

-- Returns an event with another state on a channel, if it is owed there and ids has it. ids has a space before and
-- after each. restate gets the parts of the old state, '@<window>' and '?' or else '', and returns the new one.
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
