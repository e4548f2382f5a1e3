-- Part of recall.lua. It lets an event be recalled from a group that no longer stores the event.
--
-- A group is a series of notifications ("events") that the inbox shows as one item. Its events all have the same
-- collapse key. The group stores ("holds") only some of them (earlier.lua). The others are called forgotten, and remain
-- only in the group's count. To recall a forgotten event, the script must know the event's actor. There are two
-- sources:
--
--   - The event's trace (traces.lua). The recall deletes it, so the event is subtracted from the count only once.
--   - For a broadcast's copy, the caller takes the actor from the broadcast, so the event needs no trace. The group
--     remembers which copies were recalled (plans.lua), for the same reason.

--#include regroup.lua traces.lua
--#settings GROUP COLLAPSE WIDTH KIND_MARK

-- Returns the group that has the given collapse key and spans `id`, or nil. A group spans the IDs from its first
-- event's ID to its inbox item's ID, inclusive.
local function groupAt(box, id, collapseKey)
  local function spanning(item)
    local group = item >= id and groupOf(box, item)
    local spans = group and group.item == item and group.members.o and string.sub(group.members.o, 2) + 0 <= id
    return spans and string.find(group.frame, ',"collapseKey":"' .. collapseKey .. '"', 1, true) and group or nil
  end

  local score = redis.call('ZSCORE', box.changes, 'k' .. collapseKey)
  local newest = score and spanning(score - COLLAPSE * WIDTH)
  if newest or not score then
    return newest or nil
  end

  -- The newest group with this key does not span `id`, so search the groups that have ended.
  for _, member in ipairs(redis.call('ZRANGEBYSCORE', box.changes, span(GROUP, id))) do
    local origin = string.match(member, '^o(%d+)$')
    local group = origin and origin + 0 <= id and spanning(itemOf(box, origin))
    if group then
      return group
    end
  end
end

-- Returns the group that counts a broadcast's copy, or nil. Groups of several kinds can span its ID, each with its own
-- collapse key (groupOfKind in broker/group.lua). `kind` is the hash of the copy's kind, or nil if an older release has
-- accepted the broadcast.
local function groupOfCopy(box, id, collapseKey, kind)
  local group = kind and groupAt(box, id, collapseKey .. KIND_MARK .. kind) or groupAt(box, id, collapseKey)
  local kinds = group and kind and '/' .. headerOf(group.members.h or '') .. '/'
  if not kinds or string.find(kinds, '[*?]') or string.find(kinds, '/' .. kind .. '/', 1, true) then
    return group
  end
end

-- Returns a group's traces by their events' IDs. It deletes the traces of copies that release 0.12.0 has recalled. Their
-- members '1r' are sorted after all traces.
local function loadTraces(box, group)
  local traces = {}
  for _, member in ipairs(plansOf(box, string.sub(group.members.o, 2) + 0)) do
    local letter, id = string.match(member, '^1([fr])(%d+)')
    if letter == 'f' then
      traces[id] = member
    elseif letter and traces[id] then
      redis.call('ZREM', box.changes, traces[id])
      traces[id] = nil
    end
  end
  return traces
end

-- Returns the new list of the kinds of a group's forgotten events, for after the recall of the event that has the trace
-- `recalled`. Returns nil if some forgotten events have no trace, because their kinds are unknown.
local function kindsWithout(group, traces, recalled)
  local rest, untraced = { forgottenKinds = '.' }, readTally(group.frame).count - #group.events
  for _, trace in pairs(traces) do
    untraced = untraced - 1
    if trace ~= recalled then
      noteForgotten(rest, string.match(trace, '^%S+ %S+ (%S+)'))
    end
  end
  return untraced == 0 and rest.forgottenKinds or nil
end

-- Takes a forgotten event out of the count of the held event that represents it in a message (owed.lua). That is the
-- next event of its class, or else the previous one, which takes over the count if the next one is recalled.
local function leaveMessage(events, id, class)
  local nearest
  for _, event in ipairs(events) do
    local ofClass = classOf(event.note) == class
    nearest = ofClass and forgottenIn(event.note) > 0 and event or nearest
    if ofClass and event.id > id then
      break
    end
  end

  if nearest then
    nearest.note = standingFor(nearest.note, -1)
  end
end

-- Takes a forgotten event out of the group's member 't' (broker/times.lua), so that a discard of its period does not
-- subtract it again. The event was published at `time` or shortly before. IDs run ahead of the clock in a burst, so
-- `older`, the number of forgotten events of its kind before it, decides among the runs up to that time. `kind` is the
-- hash of its kind, or nil if that is unknown.
local function leaveRuns(box, group, kind, time, older)
  local member, runs = group.members.t or '', {}
  for at, runKind, from, period, count, after in string.gmatch(member, '() ([^,]+),(%d+)(,%d+,)(%d+)()') do
    if runKind == (kind or runKind) and from + 0 <= time then
      local rest = count == '1' and '' or ' ' .. runKind .. ',' .. from .. period .. (count - 1)
      runs[#runs + 1] = { from = from + 0, count = count + 0, at = at, after = after, rest = rest }
    end
  end
  table.sort(runs, function(a, b) return a.from < b.from end)

  for i, run in ipairs(runs) do
    older = older - run.count
    if older < 0 or i == #runs then
      return setMember(box, group, 't', string.sub(member, 1, run.at - 1) .. run.rest .. string.sub(member, run.after))
    end
  end
end

-- Returns how many traces are of a kind, and of an event before `id`.
local function tracesBefore(traces, id, kind)
  local count = 0
  for other, trace in pairs(traces) do
    count = count + (other + 0 < id and string.match(trace, '^%S+ %S+ (%S+)') == kind and 1 or 0)
  end
  return count
end

-- findForgotten is like findGroup in regroup.lua, but for a forgotten event. It returns the event's group, or nil. It
-- reconstructs the event, and inserts it into the list `group.events` at the index `group.at`. `op` is the row of
-- arguments of recall.lua.
local function findForgotten(box, op)
  local id, collapseKey = op.id, string.match(op.message, '"collapseKey":"([^"]*)"')
  local item = op.upTo > 0 and itemOf(box, digits(op.upTo))
  local group = item and groupOf(box, item)
    or collapseKey and groupOfCopy(box, id, collapseKey, string.match(op.message, '"kindHash":"(%w+)"'))
  if not group then
    return nil
  end

  local traces = loadTraces(box, group)
  local trace = traces[digits(id)]
  if not (trace or collapseKey) or redis.call('ZSCORE', box.changes, '1r' .. digits(id)) then
    return nil
  end

  -- Find the event's position among the held events. The stored JSON (`frame`) of each held event says how many events
  -- the group had up to and including that one. Wherever this count jumps by more than one, the jump stands for
  -- forgotten events. Choose the first jump that ends at a held event newer than `id`, or the last jump if none does.
  --
  -- Comparing IDs alone could give the wrong position. When a group's last event is recalled, the held event before it
  -- becomes the last, and takes over the group's total count. Any forgotten events between the two then appear as a
  -- jump before that held event, although they are newer than it.
  local frame, counted = group.frame, 0
  group.at = nil
  for i, event in ipairs(group.events) do
    local count = readTally(event.frame).count
    if count > counted + 1 and not (group.at and group.events[group.at].id > id) then
      group.at, frame = i, event.frame
    end
    counted = count
  end
  if group.events[1] and not group.at then
    return nil
  end

  -- The frame is borrowed from a held event. The actor stays beside it, because without a name she must not be shown.
  local event = { id = id, note = '', frame = frame, forgotten = true, trace = trace, isCopy = collapseKey }
  if trace then
    local class, copy, actor = string.match(trace, '^%S+ %S+( %S+ %S+ )(.) ([^"]*)')
    event.actor, event.isCopy = actor ~= '' and actor, copy == 'b'
    group.forgottenKinds = kindsWithout(group, traces, trace)
    leaveMessage(group.events, id, class)
  end
  if collapseKey then
    local actor = readTally(op.message).actors[1]
    event.actor = actor and actorID(actor)
  end

  local kind, sentAt = trace and string.match(trace, '^%S+ %S+ (%S+)'), string.match(op.message, '^"sentAt":(%d+)')
  if group.members.t then
    leaveRuns(box, group, kind, (sentAt or id) + 0, trace and not sentAt and tracesBefore(traces, id, kind) or math.huge)
  end

  group.at = group.at or 1
  table.insert(group.events, group.at, event)
  return group
end
