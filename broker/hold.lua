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
local MOST_OWED = 16 -- beyond these, it holds one for each further kind
local MOST_HELD = 100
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
  for channel, window in string.gmatch(event, '([^ ,;@?]+)(@?%d*)%??,') do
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

-- Returns an event that also stands for an earlier one, and for those that the earlier one stood for.
local function standingFor(event, earlier)
  local FORGOTTEN = '^(.*) (%d+) (%S*)$'
  local head, own, channels = string.match(event, FORGOTTEN)
  local _, others = string.match(earlier, FORGOTTEN)
  return head .. ' ' .. digits(own + others + 1) .. ' ' .. channels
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
  local held, classes, kinds = 0, {}, {}

  for i = 1, #events - RECALLABLE - 1 do
    local event = events[i]
    local kind = string.match(event, ' (%S+)')
    local hasRoom = held < MOST_OWED or (held < MOST_HELD and not kinds[kind or ''])
    local class = hasRoom and isOwed(event) and string.match(event, ' %S+ %S+ ')
    local between = class and classes[class] and not (held < MOST_RARE and isRare(events, class))
    local successor = between and nextOfClass(events, i, class)

    local mayBeOwed = not kind and group.members.f -- an earlier release has left at most six such events
    local needed = i == 1 or mayBeOwed or (class and not successor)
    local lastOnClock = successor and endsClock(event, events[successor], classes[class])
    local lastOfKind = not hasRoom and isOwed(event) and kinds[kind] and not nextOfClass(events, i, ' ' .. kind .. ' ')

    if not (needed or lastOnClock or lastOfKind) or idIn(event) + 0 < group.box.horizon then
      forgotten[i] = true
      noteForgotten(group, kind)
    elseif needed then
      held = held + 1
    end

    if successor and forgotten[i] then
      events[successor] = standingFor(events[successor], event)
    elseif class and not forgotten[i] then
      classes[class] = classes[class] or {} -- see endsClock
      kinds[kind] = true
    end
  end

  return forgotten
end
