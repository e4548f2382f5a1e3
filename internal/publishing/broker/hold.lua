-- Part of the publish script for groups. A group combines several notifications, called its events, into one inbox
-- item. It stores ("holds") only some of its events, and merely counts ("forgets") the rest. This file chooses which
-- events to forget. inbox/earlier.lua describes how held events are stored.
--
-- A group always holds its last RECALLABLE + 1 events. It forgets any earlier event that is past the retention. Of the
-- rest, it holds its first event, and the pending events whose loss could lose or delay a message. An event is pending
-- while its fallback (a message outside the app, such as an email) has yet to be sent.
--
-- Events with the same kind, fallback and urgency form a class (inbox/owed.lua). split.lua limits the number of
-- classes. Within the limits below, the group holds these pending events of each class:
--
--   - The oldest, whose message is due first.
--   - The newest, so that a message still goes out if the oldest gets none, for example because it was acknowledged
--     or recalled. That message also counts the forgotten events between the two.
--   - The last one that waits for each timer. A timer is either an entry in the queue of fallbacks, or a digest window,
--     which collects events for one combined message. Several events can share a timer. If the earlier ones get no
--     message, the last one still causes a message when that timer is due, instead of at the class's next timer.
--   - A few more, if the class is rare among the group's last events, as urgent ones may be.

--#include inbox/earlier.lua inbox/traces.lua
--#settings RECALLABLE

-- The group holds an extra event of a rare class only if it holds fewer than this many events before that one. Events
-- that are held because they are the last to wait for a timer do not count toward this limit.
local MOST_RARE = 8
-- The maximum number of events that a group holds because each is the last to wait for a timer.
local MOST_CLOCK_ENDS = 16
-- A group holds the last event that waits for a timer, but only for this many timers per class and channel, oldest
-- first. An event that is forgotten because of this limit is counted in the message of the class's next held event.
local MOST_CLOCKS = 2

-- Returns the index of the first pending event of the given class after the index `after`, or nil.
local function nextOfClass(events, after, class)
  for i = after + 1, #events do
    if string.find(events[i], class, 1, true) and isOwed(events[i]) then
      return i
    end
  end
end

-- Reports whether the given class is rare. It is rare if fewer than half of the group's last RECALLABLE + 1 events
-- belong to it.
local function isRare(events, class)
  local count = 0
  for i = #events - RECALLABLE, #events do
    count = count + (string.find(events[i], class, 1, true) and 1 or 0)
  end
  return 2 * count <= RECALLABLE
end

-- Returns a table that maps each channel on which `event` is pending to the timer ("clock") that it waits for there. If
-- the event has joined a digest, the timer is that digest's window. Otherwise the timer is an entry in the queue of
-- fallbacks, and is identified by the ID of the event that was queued there (the "planner").
local function clocksOf(event)
  local clocks = {}
  for channel, window in string.gmatch(string.match(event, '^.* (.*)'), '(%l+)(@?%d*)%??,') do
    clocks[channel] = window ~= '' and window or plannerOf(event)
  end
  return clocks
end

-- Reports whether `event` must be held because it is the last one that waits for some timer. `successor` is the next
-- pending event of its class. `ended` maps each channel to the number of the class's timers for which a last event has
-- already been found. This function updates those numbers.
local function endsClock(event, successor, ended)
  local later, ends = clocksOf(successor), false
  for channel, clock in pairs(clocksOf(event)) do
    if clock ~= later[channel] then
      ended[channel] = (ended[channel] or 0) + 1
      ends = ends or ended[channel] <= MOST_CLOCKS
    end
  end
  return ends
end

-- Returns the events to forget, as a set of indexes into `group.events`.
--
-- Each pending event has a count of the forgotten events that it represents, so that its message can include them in
-- the total. When this function forgets a pending event, it raises that count on the next pending event of the same
-- class. It does so only if the group holds an older pending event of that class. Otherwise no message counts the
-- forgotten event.
local function eventsToForget(group)
  local events, forgotten = group.events, {}
  local classes, held, clockEnds = {}, 0, 0

  for i = 1, #events - RECALLABLE - 1 do
    local event = events[i]
    local kind = string.match(event, ' (%S+)')
    local class = isOwed(event) and classOf(event)
    local followed = classes[class]
    local successor = followed and nextOfClass(events, i, class)

    local oldest = class and not followed
    local newest = followed and not successor
    local clockEnd = successor and clockEnds < MOST_CLOCK_ENDS and endsClock(event, events[successor], followed)
    local rare = successor and held < MOST_RARE and isRare(events, class)
    -- An older release stores an event without its note, the text after the ID that says which fallbacks are pending
    -- (inbox/owed.lua). If the group has a fallback (`members.f`), such an event may be pending, so it is held.
    local mayBeOwed = not kind and group.members.f
    local needed = i == 1 or oldest or newest or clockEnd or rare or mayBeOwed

    if not needed or idIn(event) + 0 < group.box.horizon then
      forgotten[i] = true
      noteForgotten(group, kind)
    elseif clockEnd then
      clockEnds = clockEnds + 1
    else
      held = held + 1
    end

    if successor and forgotten[i] then
      events[successor] = standingFor(events[successor], forgottenIn(event) + 1)
    elseif oldest and not forgotten[i] then
      classes[class] = {} -- endsClock counts the class's timers in this table.
    end
  end

  return forgotten
end
