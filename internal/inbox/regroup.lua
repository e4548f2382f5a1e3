-- Finds and changes one of the events that a group holds (earlier.lua).

--#include inbox.lua edits.lua changeset.lua frame.lua revise.lua tally.lua earlier.lua plans.lua
--#settings GROUP EARLIER RELABELED PLANS WIDTH

-- Returns the group with an item or event, or nil. A notification without a group is one of a single event.
--
--   item      the id of its item
--   frame     the item's, when the group was read
--   members   those of the sort GROUP, by first letter
--   events    {id, sign, note, frame, withdrawn}, oldest first
--   at        the index of the event; nil if the id is only that of the item
local function groupOf(box, id)
  local item, frame = id, frameOf(box, id)
  if not frame then
    local member = earlierMember(box, id)
    item = member and itemOf(box, string.match(member, '%d+'))
    frame = item and frameOf(box, item)
  end
  if not frame then
    return nil
  end
  local group = { item = item, frame = frame, members = {}, events = {} }
  for _, member in ipairs(redis.call('ZRANGEBYSCORE', box.changes, span(GROUP, item, item))) do
    group.members[string.sub(member, 1, 1)] = member
  end
  local history = group.members.h
  local names = eventsIn(history and string.match(history, '%d+') + 0 == item and history or '-' .. digits(item))
  for i, name in ipairs(names) do
    local sign, eventID, note = string.match(name, '^(.)(%d+)(.*)')
    local event = { id = eventID + 0, sign = sign, note = note, frame = frame }
    if i < #names then
      local member = earlierMember(box, event.id)
      event.frame, event.withdrawn = string.sub(member, string.find(member, ' ', 1, true) + 1), string.sub(member, 1, 1) == 'r'
    end
    group.events[i], group.at = event, event.id == id and i or group.at
  end
  return group
end

-- Returns the group that has an event, or nil.
local function findGroup(box, id)
  local group = groupOf(box, id)
  return group and group.at and group
end

local function saveEvent(box, group, event)
  redis.call('ZREMRANGEBYSCORE', box.changes, span(EARLIER, event.id, event.id))
  put(box, EARLIER, event.id, (event.withdrawn and 'r' or 'e') .. string.sub(group.members.o, 2) .. ' ' .. event.frame)
end

-- Gives an event that the item does not show another message. Without one it is never shown again.
local function rewriteEvent(box, group, message)
  local event = group.events[group.at]
  local _, envelope = fieldsOf(event.frame)
  event.withdrawn = event.withdrawn or not message
  event.frame = envelope .. MESSAGE .. (event.withdrawn and 'null' or message) .. '}'
  saveEvent(box, group, event)
end

local function setMember(box, group, letter, member)
  local old = group.members[letter]
  if old then
    redis.call('ZREM', box.changes, old)
  end
  if member then
    put(box, GROUP, group.item, member)
  end
  group.members[letter] = member
end

-- Returns the id of an event's actor, or false. Earlier releases gave every first event the sign '-'.
local function actorOf(event)
  if event.forgotten then -- see findForgotten in forgotten.lua
    return event.actor or false
  end

  local tally = readTally(event.frame)
  local hasActor = event.sign == '+' or tally.count == 1
  return hasActor and tally.actors[1] and actorID(tally.actors[1]) or false
end

-- Returns the distinct actors of some lists, without the one with an id.
local function actorsExcept(id, lists)
  local actors, listed = {}, { [id] = true }
  for _, list in ipairs(lists) do
    for _, actor in ipairs(list) do
      if not listed[actorID(actor)] then
        actors[#actors + 1], listed[actorID(actor)] = actor, true
      end
    end
  end
  return actors
end

-- Takes one event from its actor. Returns whether the actor stays counted, and stays named, for events that the group has
-- forgotten. If it cannot know, the actor is counted but not named. total is the item's tally.
local function releaseActor(box, group, actor, total)
  local held = 0
  for _, event in ipairs(group.events) do
    held = held + (actorOf(event) == actor and 1 or 0)
  end

  local digests, events = countActor(group.members.a or '', actor, -1)
  local counted, named = false, false
  if events == 0 and total.actorCount >= MOST_ACTORS then -- it never was counted, so the number stays
    counted = true
  elseif total.count > #group.events and events > 0 and headerOf(group.members.h or '') ~= '?' then
    counted, named = events > held, events > held
  elseif total.count > #group.events then
    counted = total.actorCount < total.count
  end

  if group.members.a and not counted and held <= 1 then -- a recall by release 0.7.0 may have left a wrong number
    setMember(box, group, 'a', (countActor(group.members.a, actor, -events)))
  elseif group.members.a and events > 1 then
    setMember(box, group, 'a', digests)
  end
  return counted, named
end

-- Takes an actor out of the frame of an earlier event, if that names her.
local function unname(box, group, event, actor)
  local tally, before, after = readTally(event.frame)
  local others = actorsExcept(actor, { tally.actors })
  if #others < #tally.actors then
    tally.actors, tally.actorCount = others, math.max(#others, tally.actorCount - 1)
    event.frame = writeTally(event.frame, tally, before, after)
    saveEvent(box, group, event)
  end
end

-- Passes the forgotten events that one stands for to the one of its class before it. A later one would count them
-- even if they have been read.
local function passOnForgotten(events, at)
  local note = events[at].note
  if not isOwed(note) then
    return
  end

  for i = at - 1, 1, -1 do
    if isOwed(events[i].note) and classOf(events[i].note) == classOf(note) then
      events[i].note = standingFor(events[i].note, forgottenIn(note))
      return
    end
  end
end

-- Takes an event out of the list, and counts the later ones again. If it was the last, the forgotten events before it
-- pass to the event that is now last, or else to group.blank.
local function dropEvent(box, group, at)
  local events = group.events
  local event, total = events[at], readTally(events[#events].frame)
  local own, actor = readTally(event.frame), actorOf(event)
  local counted, named = true, true
  if actor then
    counted, named = releaseActor(box, group, actor, total)
  end

  passOnForgotten(events, at)
  table.remove(events, at)
  forgetEvent(box, digits(event.id))
  if event.trace then
    redis.call('ZREM', box.changes, event.trace)
  end
  if event.isCopy or (not event.forgotten and fieldsOf(event.frame).broadcast) then
    put(box, PLANS, string.sub(group.members.o, 2) + 0, '1r' .. digits(event.id))
  end

  local earlier = { count = 0, actors = {} }

  -- Takes the dropped event out of a tally, and writes that into the frame of another event.
  local function recount(other, tally)
    local otherActor = actorOf(other)
    local stored, before, after = readTally(other.frame)
    tally.count = tally.count - 1
    tally.actorCount = math.max(0, math.min(tally.actorCount - (counted and 0 or 1), tally.count))

    local known = earlier.actors
    if tally.count > earlier.count + 1 or not events[at] then -- only the tallies have the actors of forgotten events
      known = actorsExcept(not named and actor or '', { tally.actors, own.actors, earlier.actors })
    end
    tally.actors = latestActors(otherActor and stored.actors[1] or nil, known)
    other.frame, other.sign = writeTally(other.frame, tally, before, after), otherActor and '+' or '-'
    earlier = tally
  end

  for i, other in ipairs(events) do
    if actor and actorOf(other) == actor then
      counted, named = true, true
    end
    if i < at and not named then -- an earlier frame may have kept her for this event
      unname(box, group, other, actor)
    end
    if i < at then
      earlier = readTally(other.frame)
    else
      recount(other, (readTally(other.frame)))
    end
    if i >= at and other.id ~= group.item then -- an event that is shown again keeps its member of the sort EARLIER
      saveEvent(box, group, other)
    end
  end

  if not events[at] and own.count > earlier.count + 1 then
    group.blank = not events[1] and { id = 0, sign = '-', frame = event.frame } or nil
    recount(events[#events] or group.blank, total)
  elseif not events[at] and events[1] and headerOf(group.members.h or '') ~= '?' then
    -- After recalls of forgotten events, only the item's number of actors is exact.
    local last = events[#events]
    local tally, before, after = readTally(last.frame)
    tally.actorCount = math.min(tally.count, total.actorCount - (counted and 0 or 1))
    last.frame = writeTally(last.frame, tally, before, after)
  end

  if group.members.u then
    local urgencies = string.gsub(group.members.u, ' %a' .. digits(event.id), '')
    setMember(box, group, 'u', urgencies ~= 'u1' and urgencies or nil)
  end
end

-- Returns a frame without its message and ref.
local function emptied(frame)
  local _, envelope = fieldsOf(frame)
  local unescaped = string.gsub(envelope, '\\.', '..')
  local from, upTo = string.find(unescaped, ',"ref":"[^"]*"')
  if from then
    envelope = string.sub(envelope, 1, from - 1) .. string.sub(envelope, upTo + 1)
  end
  return envelope .. MESSAGE .. 'null}'
end

local function showable(box, event)
  return not event.withdrawn and event.id >= box.horizon and (fieldsOf(event.frame).expiresAt or math.huge) > now
end

-- Makes the item, whose frame is given, show an event. It keeps its id and its lifetime. Returns its fields.
local function show(box, item, frame, event)
  local DETAILS = ',"collapseKey":' -- the first of a group's details, except for expiresAt
  local fields, own = fieldsOf(frame), fieldsOf(event.frame)
  local rest = string.sub(frame, #headOf(fields) + 1, string.find(frame, DETAILS, 1, true) - 1)
    .. string.sub(event.frame, (string.find(event.frame, DETAILS, 1, true)))
  if own.kind ~= fields.kind then
    redis.call('ZREMRANGEBYSCORE', box.changes, span(RELABELED, item, item))
    put(box, RELABELED, item, 'l' .. digits(item) .. ' ' .. (own.kind or ''))
    forgetTrimmed(box, RELABELED)
    box.sources = false
  end
  fields.ts = own.ts
  revise(box, fields, rest, own.ts)
  return fields
end

-- Ends the fallbacks that were planned after the event with an id, so that the one before is the last again. Returns
-- whether they had overtaken it.
local function rewindPlans(box, group, id)
  local former, overtaken = group.members.p and string.sub(group.members.p, 2), false
  local planners = earlierPlanners(box, string.sub(group.members.o, 2) + 0)
  for i = #planners, 1, -1 do
    local planner = string.sub(planners[i], 3)
    if former and former + 0 <= id and former + 0 > planner + 0 then -- release 0.4.0 has planned the last one
      break
    end
    redis.call('ZREM', box.changes, planners[i])
    former, overtaken = planner + 0 <= id and planner or nil, string.sub(planners[i], 2, 2) == 'o'
    if former then
      break
    end
  end
  setMember(box, group, 'w', nil)
  setMember(box, group, 'p', nil)
  setMember(box, group, 'f', former and 'f' .. former)
  return former and overtaken
end

-- Removes the event that findGroup has found, and tells the user's devices. Returns the reply of recall.lua, or nil if
-- the item must go: it counts no other event, or with needsMessage holds none that it can show.
local function recallEvent(box, group, needsMessage)
  local events = group.events
  local frame = group.frame
  if not group.members.o or readTally(frame).count == 1 then
    return nil
  end

  dropEvent(box, group, group.at)
  while events[1] and not showable(box, events[#events]) do
    dropEvent(box, group, #events)
  end

  local shown = events[#events]
  if not shown and (needsMessage or not group.blank) then
    return nil
  elseif not shown then
    shown = { id = 0, frame = emptied(group.blank.frame) }
  end

  local names = {}
  for i, event in ipairs(events) do
    names[i] = event.sign .. digits(event.id) .. event.note
  end
  local kind, soonest = headerOf(group.members.h or '')
  kind = group.forgottenKinds or kind
  setMember(box, group, 'h', historyOf(group.item, kind, soonest + 0 <= shown.id and soonest or '0', names))
  local fields = show(box, group.item, frame, shown)

  -- A fallback is about the event that planned it, and later ones. If none is left, the one before takes over again.
  local planner = group.members.f
  if planner and string.sub(planner, 2) + 0 > shown.id and not rewindPlans(box, group, shown.id) then
    return { '1', digits(group.item), digits(shown.id), fields.collapseKey }
  end
  return { '1' }
end
