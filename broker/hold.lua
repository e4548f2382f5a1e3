-- Chooses the events that a group holds (inbox/earlier.lua).
--
-- Besides the first and the last ones, those are the oldest and the newest owed event of each class (inbox/owed.lua). The
-- oldest may be excused by the time it is due, as by an ack or a recall. The newest then stands for those in between.
-- A few of those stay too if their class is rare among the last ones, as mentions are among comments.
--
-- Two sorts of event are held besides, and take no other's place: the newest on a clock, whose message would otherwise
-- wait for the next clock, and in a crowded group the newest of a kind.

--#include inbox/earlier.lua
--#settings RECALLABLE

local MOST_RARE = 8 -- with so many before the last ones, it holds no further event in between
local MOST_OWED = 16 -- beyond these, only a further kind gets a place
local MOST_PLACES = 100
local MOST_CLOCKS = 2 -- for each class and channel; more are running only while messages are late anyway
local MOST_KIND_BYTES = 64

-- Returns the index of the next owed event of a class, or nil.
local function nextOfClass(events, after, class)
  for i = after + 1, #events do
    if isOwed(events[i]) and string.find(events[i], class, 1, true) then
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

-- Returns the index of the newest owed event of each kind.
local function newestByKind(events)
  local newest = {}
  for i, event in ipairs(events) do
    if isOwed(event) then
      newest[string.match(event, ' (%S+)')] = i
    end
  end
  return newest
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
  local places, classes, kinds = 0, {}, {}
  local newest = #events > MOST_OWED and newestByKind(events) or {}

  for i = 1, #events - RECALLABLE - 1 do
    local event = events[i]
    local kind = string.match(event, ' (%S+)')
    local hasRoom = places < MOST_OWED or (places < MOST_PLACES and not kinds[kind or ''])
    local class = hasRoom and isOwed(event) and classOf(event)
    local successor = class and classes[class] and nextOfClass(events, i, class)

    local lastOnClock = successor and endsClock(event, events[successor], classes[class])
    local lastOfKind = kind and kinds[kind] and newest[kind] == i
    local rare = successor and not lastOnClock and places < MOST_RARE and isRare(events, class)
    local mayBeOwed = not kind and group.members.f -- an earlier release has left at most six such events
    local takesPlace = i == 1 or mayBeOwed or rare or (class and not successor)

    if not (takesPlace or lastOnClock or lastOfKind) or idIn(event) + 0 < group.box.horizon then
      forgotten[i] = true
      noteForgotten(group, kind)
    elseif takesPlace then
      places = places + 1
    end

    if successor and forgotten[i] then
      events[successor] = standingFor(events[successor], forgottenIn(event) + 1)
    elseif class and not forgotten[i] then
      classes[class] = classes[class] or {} -- see endsClock
      kinds[kind] = true
    end
  end

  return forgotten
end
