-- Functions that read and delete the stored events of a group. A group combines several notifications, called its
-- events, into one inbox item. It stores ("holds") some of the events, so that each can be recalled, edited and sent by
-- itself. It only counts the others, which are called forgotten.
--
-- A group holds its last RECALLABLE + 1 events. It also holds its first event and some events whose fallbacks are
-- pending, but only until those are past the retention (broker/hold.lua).
--
-- A group's records are members of the sorted set `box.changes`. Each has a type ("sort"), such as GROUP or EARLIER,
-- that is encoded in its score (inbox.lua). Members of the sort GROUP are named after their first letter.
--
-- The group's member 'h' (broker/group.lua) lists the held events:
--
--   h<item> <kinds> <soonest><event><event>…
--
--   item     The ID of the inbox item for which the member was written. Release 0.3.0 adds events without updating
--            the member, so an outdated ID shows that the list of events is out of date.
--   kinds    The hashes of the forgotten events' kinds, separated by '/'. It is '.' if there are none, '*' if there are
--            too many or one is unknown, and '?' if an older release has forgotten events. Release 0.7.0 drops `kinds`
--            and `soonest`.
--   soonest  The ID of a planner, or 0. A planner is an event that has its own entry in the queue of fallbacks. A new
--            planner's ID is stored here if its message is due sooner than the one that the group is waiting for, or if
--            the group is not waiting for any.
--   event    '+' if the event has an actor or '-' if not, then its ID, and then a note with its kind and the state of
--            its fallback (owed.lua).
--
-- Events are listed oldest first. The inbox item shows the last one, or has no message if the list is empty.
--
-- Each held event except the last also has a member of the sort EARLIER, whose score contains the event's ID. That
-- member is 'e', the ID of the group's first event, a space, and the frame (the JSON) that the inbox item had while
-- this event was its newest. The member begins with 'r' instead of 'e' if the event's message must never be shown
-- again.

--#include inbox.lua plans.lua owed.lua
--#settings GROUP EARLIER WIDTH

-- Splits a member 'h' into its events. Each event's text includes the leading '+' or '-', the ID and the note.
local function eventsIn(history)
  local events = {}
  for event in string.gmatch(history, EVENT) do
    events[#events + 1] = event
  end
  return events
end

-- Returns `kinds` and `soonest` from a member 'h', or '?' and '0' if the member lacks them.
local function headerOf(history)
  local kind, soonest = string.match(history, '^h%d+ (%S+) (%d+)')
  return kind or '?', soonest or '0'
end

-- Builds a member 'h'.
local function historyOf(item, kind, soonest, events)
  return 'h' .. digits(item) .. ' ' .. kind .. ' ' .. soonest .. table.concat(events)
end

-- Returns an event's member of the sort EARLIER, or nil.
local function earlierMember(box, id) return redis.call('ZRANGEBYSCORE', box.changes, span(EARLIER, id, id))[1] end

-- Returns the ID of a group's current inbox item, or nil. `origin` is the ID of the group's first event.
local function itemOf(box, origin)
  local score = redis.call('ZSCORE', box.changes, 'o' .. origin)
  return score and score - GROUP * WIDTH or nil
end

local function forgetEvent(box, event)
  local id = idIn(event) + 0
  redis.call('ZREMRANGEBYSCORE', box.changes, span(EARLIER, id, id))
end

-- `members` is a list of members of the sort GROUP. For the groups to which they belong, this function deletes the held
-- events (sort EARLIER) and the records of fallbacks (sort PLANS, see plans.lua). It does not delete `members`
-- themselves.
local function forgetEventsAndPlans(box, members)
  for _, member in ipairs(members) do
    for _, event in ipairs(string.sub(member, 1, 1) == 'h' and eventsIn(member) or {}) do
      forgetEvent(box, event)
    end
    if string.sub(member, 1, 1) == 'o' then
      forgetPlans(box, member)
    end
  end
end

-- Deletes the members of the sorts GROUP, EARLIER and PLANS for the groups whose inbox items have IDs from `from` to
-- `upTo`.
local function forgetGroups(box, from, upTo)
  local members = redis.call('ZRANGEBYSCORE', box.changes, span(GROUP, from, upTo))
  if members[1] then
    forgetEventsAndPlans(box, members)
    redis.call('ZREMRANGEBYSCORE', box.changes, span(GROUP, from, upTo))
  end
end
