-- Counts the events of a group. Its collapse key replaces the older item, so what is left to do here is to
-- carry the numbers and actors of that item's frame (notify.appendGroup) into the new one.
--
-- What a frame does not tell is in members of the sort GROUP (inbox/inbox.lua), whose score has the id of
-- the group's newest item:
--
--   'a', the collapse key, and for each actor a space, a digest of the id, and ':' with the number of events
--        if there are several. After a split (split.lua), the id of the item that stays follows the key.
--        Once a new group has taken the key of one that has ended, the ended group's own id follows it
--   'o' and the id of the group's first item, which tells a group from an earlier one with its key
--   'f' and the id of the event that has planned the group's last fallback, which so finds the newest item
--   'w', the id of the planner whose message is soonest, when its fallback is due, and when its digest is, with
--        spaces. While it exists, release 0.7.0 plans only a fallback that is sooner. inbox/follow.lua removes it
--   'u1' and for the last events since the first fallback: ' h' and the id if the urgency is high, ' n' if normal
--   'p' and the id that 'f' had before, in case the later events are recalled
--   'h' and the events that it holds (inbox/earlier.lua)
--   't' and the times of the others, if it has a fallback (times.lua)
--   'z', the id of the first event, how many of the others have their end noted, and the latest end (split.lua)
--
-- inbox/plans.lua keeps the fallbacks before the last.

--#include start.lua collapse.lua inbox/inbox.lua inbox/edits.lua inbox/tidy.lua inbox/tally.lua inbox/earlier.lua inbox/flow.lua
--#include inbox/plans.lua inbox/flow.lua inbox/traces.lua hold.lua split.lua times.lua
--#settings SINGLE_SERVER URGE_MARK SHARDED GROUP GROUP_MARK EARLIER PLANS RECALLABLE RETENTION WIDTH KIND_MARK
--#fields eventUrgency? eventDigest? eventKind? eventRule? eventChannels?

local MOST_PLANNERS = 32 -- before the last, not counting those for which the group holds an owed event
local LOST_AFTER = 3600000 -- ms after it was due, a fallback no longer stands in for later events

-- A request announces only once all of it is stored. Until then its groups are only in memory, so a request
-- that is undone leaves nothing of its events.
local unsaved = {} -- by log and collapse key; after a split, the old group's also by its id
local counted -- { group, tally, note, split } of the event that is being stored, or nil

-- name begins its member 'a', which must differ from those of the user's other groups.
local function emptyGroup(box, name)
  local tally = { count = 0, actorCount = 0, actors = {}, digests = 'a' .. name }
  -- members and before are those now and in Redis, by first letter. The first known of its events are in Redis, and
  -- newFrames has the frames of the others, by index.
  return {
    box = box, tally = tally, members = {}, before = {}, events = {}, known = 0, newFrames = {}, superseded = {},
    forgottenKinds = '.', soonest = '0', -- see headerOf
  }
end

-- Returns the user's unread group with a row's collapse key, or an empty one. Its `lastFrame` is that of the last item
-- with the key, even if the user has read it.
local function loadGroup(n)
  local box, old = openInbox(n, SHARDED), holderOfKey(n)
  local known = { collapseKey = n.collapseKey, box = box, old = old, entry = nil }
  local group = emptyGroup(box, n.collapseKey)
  lookedUp[n.log] = known
  if not old then
    return group
  end
  local read, archived = standing(box, old, markOf(box, old))
  local ended = read or archived
  if not ended then
    survey(box) -- the collapse needs it, and the item is often the oldest entry
  end
  local entry = entryOf(box, old)
  group.lastFrame = entry and entry[2][FRAME]
  for _, member in ipairs(redis.call('ZRANGEBYSCORE', box.changes, span(GROUP, old, old))) do
    group.before[string.sub(member, 1, 1)] = member
  end
  local before = group.before
  if ended or not entry then -- a group that has ended keeps its fallback, in case it is marked as unread, and its events
    group.before = { a = before.a, o = not before.h and before.o or nil }
    if before.a and before.h and headerOf(before.h) ~= '.' then -- a recall needs the actors of its forgotten events
      local renamed = 'a' .. n.collapseKey .. digits(old) .. string.sub(before.a, #n.collapseKey + 2)
      group.endedActors = { digits(GROUP * WIDTH + old), renamed }
    end
    return group
  end
  for letter, member in pairs(before) do
    group.members[letter] = member
  end
  group.events = eventsIn(before.h or '')
  -- If the last change was the collapse that made the item, it has no edit.
  local edit = (box.changed ~= old or not group.events[2]) and redis.call('HGET', box.edits, digits(old))
  local frame = edit or entry[2][FRAME]
  known.entry, box.unedited = entry, not edit
  group.tally, group.old, group.frame = readTally(frame), digits(old), frame
  group.tally.digests = before.a or 'a' .. n.collapseKey
  if string.match(before.h or '', '%d+') == group.old then
    group.forgottenKinds, group.soonest = headerOf(before.h)
  else -- it has one event, or release 0.3.0 has added the last
    local single = group.tally.count == 1
    local sign = single and group.tally.actors[1] and '+' or '-'
    local kind = flowOf(frame) == flowOf(',' .. n.tail) and n.eventKind or '?'
    group.stale, group.events = group.events, { sign .. group.old .. (before.f and '' or ' ' .. kind) }
    group.forgottenKinds = single and '.' or '?'
  end
  group.known = #group.events
  return group
end

-- Returns the group that an event may join, and the event's tail with that group's collapse key, which it also sets in
-- the row. The first kind that uses a key gets it as it is, so that it shares its group with nodes of older releases.
-- Each other kind adds its hash to the key, and goes on doing so when the plain key is free again.
local function groupOfKind(n, text)
  local suffix = KIND_MARK .. n.eventKind
  local name = n.log .. n.collapseKey
  if not unsaved[name .. suffix] and not redis.call('ZSCORE', n.changes, 'k' .. n.collapseKey .. suffix) then
    local group = unsaved[name] or loadGroup(n)
    if not hasOtherKind(group, n) then
      return group, text
    end
  end

  n.collapseKey = n.collapseKey .. suffix
  return unsaved[name .. suffix] or loadGroup(n), (string.gsub(text, '"collapseKey":"[^"]*', '%0' .. suffix, 1))
end

-- Returns a notification's tail. For the event of a group, it has the numbers and actors so far.
local function countEvent(n, text)
  counted = nil
  if not n.collapseKey or string.sub(n.collapseKey, 1, #GROUP_MARK) ~= GROUP_MARK then
    return text
  end
  local group
  group, text = groupOfKind(n, text)
  local split = needsNewGroup(group, n)
  if split then
    group = emptyGroup(group.box, n.collapseKey .. (group.id and digits(group.id) or group.old))
  end

  local earlier = group.tally
  local tally, before, after = readTally(text)
  local actor = tally.actors[1]
  tally.count, tally.actorCount, tally.digests = earlier.count + 1, earlier.actorCount, earlier.digests
  tally.actors, tally.sign = latestActors(actor, earlier.actors), actor and '+' or '-'
  if actor and tally.actorCount < MOST_ACTORS then
    local digests, events = countActor(tally.digests, actorID(actor), 1)
    tally.actorCount, tally.digests = tally.actorCount + (events == 0 and 1 or 0), digests
  end
  counted = { group = group, tally = tally, note = ' ' .. n.eventKind, split = split }
  return writeTally(text, tally, before, after)
end

-- Returns the planner of a class of events, if its fallback is not yet due and nothing has been sent for it.
local function waitingPlanner(events, class, channels, delay)
  for i = #events, 1, -1 do
    if string.find(events[i], class, 1, true) then
      local planner = plannerOf(events[i])
      local untouched = string.match(events[i], '%S*$') == channels
      return untouched and now < planner + delay and planner or nil -- release 0.7.0 leaves the '!'
    end
  end
end

-- Drops the fallback of an event that can share that of an earlier one of its class. Any other event is a planner: what
-- becomes of one class says nothing about another.
local function coverFallback(n, entry)
  if not counted or not n.fallback then
    return
  end
  local group, members = counted.group, counted.group.members
  local seconds = string.match(n.fallback, '^%d+') or string.match(n.fallback, '%d+$') -- a reference ends with them
  local due = now + seconds * 1000
  local sent = due + (n.eventDigest or 0) * 1000
  if SINGLE_SERVER and members.f and n.eventUrgency == 'h' and sent > now + 1000 then -- see urges in fallback.go
    redis.pcall('ZADD', n.fallbackDue, digits(now + 1000), ts .. ' ' .. n.user .. ' ' .. URGE_MARK .. n.collapseKey)
  end

  local class, channels = counted.note .. ' ' .. n.eventRule .. ' ', n.eventChannels .. '!'
  -- Without 'w' a message has gone out, after which release 0.7.0 takes all earlier planners for covered.
  local planner = members.w and waitingPlanner(group.events, class, channels, seconds * 1000)
  counted.note = class .. digits(planner and entry.id - planner or 0) .. ' 0 ' .. channels
  if planner then
    n.fallback = false
    return
  end

  if members.f then
    members.p = 'p' .. string.sub(members.f, 2)
    group.superseded[#group.superseded + 1] = (members.w and '1o' or '1d') .. string.sub(members.f, 2)
  end
  members.f = 'f' .. entry.id

  local waits = members.w and now < string.match(members.w, ' (%d+)') + LOST_AFTER
  if not waits or sent < string.match(members.w, '%d+$') + 0 then
    members.w, group.soonest = 'w' .. entry.id .. ' ' .. digits(due) .. ' ' .. digits(sent), entry.id
  end
end

-- Returns a member 'u' with another event. It keeps enough of each urgency to outlast any recalls.
local function withUrgency(member, letter, id)
  local _, count = string.gsub(member, ' ' .. letter, '')
  return (count > RECALLABLE and string.gsub(member, ' ' .. letter .. '%d+', '', 1) or member) .. ' ' .. letter .. id
end

-- Adds the event that countEvent has counted to its group, now that it is stored.
local function noteEvent(n, entry)
  if counted then
    local group = counted.group
    local name = n.log .. n.collapseKey
    if counted.split and unsaved[name] then
      unsaved[name .. digits(unsaved[name].id)] = unsaved[name]
    end
    entry.keepsOlder = counted.split

    unsaved[name], group.tally, group.id = group, counted.tally, entry.id + 0
    group.events[#group.events + 1] = group.tally.sign .. entry.id .. counted.note
    group.newFrames[#group.events] = entry.frame
    if group.members.f and n.eventUrgency then
      group.members.u = withUrgency(group.members.u or 'u1', n.eventUrgency, entry.id)
    end
  end
end

-- Forgets the events that the group no longer holds. Returns the scores and members that keep the frames which the new
-- events replace and the traces of the forgotten events, and adds to removed the members that are no longer needed.
local function keepEvents(group, removed)
  local box, events, known, added = group.box, group.events, group.known, {}
  if group.stale then -- release 0.3.0 may also have left events behind, and no group has any that are this old
    redis.call('ZREMRANGEBYSCORE', box.changes, span(EARLIER, 0, now - (RECALLABLE + 1) * RETENTION))
    for _, event in ipairs(group.stale) do
      forgetEvent(box, event)
    end
  end

  local forgotten, held = eventsToForget(group), {}
  for i, event in ipairs(events) do
    local id = (i >= known or forgotten[i]) and idIn(event)
    local stored = i < known and forgotten[i] and earlierMember(box, id + 0)
    removed[#removed + 1] = stored or nil
    if i == known and id ~= group.old then -- it was shown again after a recall
      forgetEvent(box, event)
    end
    local frame = stored and string.match(stored, ' (.*)') or (forgotten[i] and i >= known and heldFrame(group, i))
    if frame and group.members.f then
      noteTime(group.members, event, frame)
    end
    if frame then
      noteEnd(group.members, frame)
    end
    local trace = frame and newTrace(event, frame)
    if trace then
      added[#added + 1] = digits(PLANS * WIDTH + string.sub(group.members.o, 2))
      added[#added + 1] = trace
    end
    if not forgotten[i] then
      held[#held + 1] = event
    end
    if not forgotten[i] and i >= known and i < #events then
      added[#added + 1] = digits(EARLIER * WIDTH + id)
      added[#added + 1] = 'e' .. string.sub(group.members.o, 2) .. ' ' .. heldFrame(group, i)
    end
  end

  group.events, group.members.h = held, historyOf(group.id, group.forgottenKinds, group.soonest, held)
  return added
end

local function keepPlanners(group)
  local box, origin = group.box, string.sub(group.members.o, 2) + 0
  for _, member in ipairs(group.superseded) do
    redis.call('ZADD', box.changes, digits(PLANS * WIDTH + origin), member)
  end
  local planners = earlierPlanners(box, origin)
  if #planners <= MOST_PLANNERS then
    return
  end

  local needed = {}
  for _, event in ipairs(group.events) do
    if isOwed(event) then
      needed[digits(plannerOf(event))] = true
    end
  end
  for i = 1, #planners - MOST_PLANNERS do
    if not needed[string.sub(planners[i], 3)] then
      redis.call('ZREM', box.changes, planners[i])
    end
  end
end

-- The collapse that follows sees to the zset's expiry.
local function saveGroup(group)
  local box, score, members = group.box, digits(GROUP * WIDTH + group.id), group.members
  members.a, members.o = group.tally.digests, members.o or 'o' .. digits(group.id)
  local removed = {}
  local added = (group.tally.count > 1 or members.f) and keepEvents(group, removed) or {}
  for letter, member in pairs(group.before) do
    removed[#removed + 1] = member ~= members[letter] and member or nil
  end
  for _, member in pairs(members) do
    added[#added + 1] = score
    added[#added + 1] = member
  end
  if removed[1] then
    redis.call('ZREM', box.changes, unpack(removed))
  end
  redis.call('ZADD', box.changes, unpack(added))
  if group.endedActors then
    redis.call('ZADD', box.changes, unpack(group.endedActors))
  end
  if group.superseded[1] then
    keepPlanners(group)
  end
  if group.before.o and group.before.o ~= members.o then
    forgetPlans(box, group.before.o)
  end
  if not group.old then
    forgetGroups(box, 0, idOf(redis.call('XRANGE', box.log, '-', '+', 'COUNT', '1')[1]) - 1)
  end
end

local function saveGroups()
  if next(unsaved) then
    for _, group in pairs(unsaved) do
      pcall(saveGroup, group)
    end
    unsaved = {}
  end
end
