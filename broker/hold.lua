-- Chooses the events that a group holds (inbox/earlier.lua).
--
-- Besides the first and the last ones, those are the oldest and the newest owed event of each class (inbox/owed.lua). The
-- oldest may be excused by the time it is due, as by an ack or a recall. The newest then stands for those in between.
-- A few of those stay too if their class is rare among the last ones, as mentions are among comments.
-- So does the newest on a clock, whose message would otherwise wait for the next clock.

--#include inbox/earlier.lua
--#settings RECALLABLE

local MOST_RARE = 8 -- with so many before the last ones, it holds no further event in between
local MANY_CLASSES = 16 -- beyond these, it follows one for each further kind
local MOST_CLASSES = 100
local MOST_CLOCK_ENDS = 16
local MOST_CLOCKS = 2 -- for each class and channel; more are running only while messages are late anyway
local MOST_KIND_BYTES = 64

-- Returns the index of the next owed event of a class, or nil.
local function nextOfClass(events, after, class)
  for i = after + 1, #events do
    if string.find(events[i], class, 1, true) and isOwed(events[i]) then
      return i
    end
  end
end

-- Reports whether fewer than half of the last events have a class.
local function isRare(events, class)
  local count = 0
  for i = #events - RECALLABLE, #events do
    count = count + (string.find(events[i], class, 1, true) and 1 or 0)
  end
  return 2 * count <= RECALLABLE
end

-- Returns what an event waits for on each channel on which it is owed: its window, or else its planner.
local function clocksOf(event)
  local clocks = {}
  for channel, window in string.gmatch(string.match(event, '^.* (.*)'), '(%l+)(@?%d*)%??,') do
    clocks[channel] = window ~= '' and window or plannerOf(event)
  end
  return clocks
end

-- Reports whether an event is the newest on one of the first clocks of its class. ended counts those by channel.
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

-- Returns a set of indexes of group.events.
local function eventsToForget(group)
  local events, forgotten = group.events, {}
  local classes, kinds = {}, {}
  local held, clockEnds, classCount = 0, 0, 0

  for i = 1, #events - RECALLABLE - 1 do
    local event = events[i]
    local kind = string.match(event, ' (%S+)')
    local class = isOwed(event) and classOf(event)
    local followed = classes[class]
    local successor = followed and nextOfClass(events, i, class)

    local hasRoom = classCount < MANY_CLASSES or (classCount < MOST_CLASSES and not kinds[kind or ''])
    local oldest = class and not followed and hasRoom
    local newest = followed and not successor
    local clockEnd = successor and clockEnds < MOST_CLOCK_ENDS and endsClock(event, events[successor], followed)
    local rare = successor and held < MOST_RARE and isRare(events, class)
    local mayBeOwed = not kind and group.members.f -- an earlier release has left at most six such events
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
      classes[class] = {} -- see endsClock
      kinds[kind] = true
      classCount = classCount + 1
    end
  end

  return forgotten
end
