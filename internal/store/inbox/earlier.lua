-- The events that a group holds, so that each can be recalled, edited and sent alone: the first, the last
-- RECALLABLE + 1, and some that are still owed (broker/hold.lua). The others are forgotten, and only counted.
--
-- The group's member 'h' (broker/group.lua) has the id of the item that it was written for, and then the ids of those
-- events, oldest first: each after '+' if it has an actor, otherwise after '-', and before its note (owed.lua). The
-- item shows the last one, or no message if there is none. Release 0.3.0 passes the member on unchanged when it adds an
-- event, and the first id reveals that. Two words, which release 0.7.0 drops, stand before the events:
--
--   the kinds of the forgotten events, with '/' between them; '.' for none, '*' for too many, and '?' if an earlier
--   release has counted some
--   the last planner whose message was sooner than the one before, or 0
--
-- The events before the last have a member of the sort EARLIER, whose score has the event's id: 'e', the id of the
-- group's first item, a space, and the frame that the item had when the next event came. It begins with 'r' instead
-- if the message must not be shown again.

--#include inbox.lua plans.lua owed.lua
--#settings GROUP EARLIER WIDTH

-- Returns the events in a member 'h', each with its sign and note.
local function eventsIn(history)
  local events = {}
  for event in string.gmatch(history, EVENT) do
    events[#events + 1] = event
  end
  return events
end

-- Returns the two words before the events.
local function headerOf(history)
  local kind, soonest = string.match(history, '^h%d+ (%S+) (%d+)')
  return kind or '?', soonest or '0'
end

local function historyOf(item, kind, soonest, events)
  return 'h' .. digits(item) .. ' ' .. kind .. ' ' .. soonest .. table.concat(events)
end

local function earlierMember(box, id) return redis.call('ZRANGEBYSCORE', box.changes, span(EARLIER, id, id))[1] end

-- Returns the id of the item of the group with an origin, or nil.
local function itemOf(box, origin)
  local score = redis.call('ZSCORE', box.changes, 'o' .. origin)
  return score and score - GROUP * WIDTH or nil
end

local function forgetEvent(box, event)
  local id = idIn(event) + 0
  redis.call('ZREMRANGEBYSCORE', box.changes, span(EARLIER, id, id))
end

-- Forgets what some members of the sort GROUP refer to.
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

-- Forgets the groups whose items have ids in a range.
local function forgetGroups(box, from, upTo)
  local members = redis.call('ZRANGEBYSCORE', box.changes, span(GROUP, from, upTo))
  if members[1] then
    forgetEventsAndPlans(box, members)
    redis.call('ZREMRANGEBYSCORE', box.changes, span(GROUP, from, upTo))
  end
end
