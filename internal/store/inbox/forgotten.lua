-- Finds the copy of a broadcast that its group only counts. The broadcast knows the group and the actor, and the group
-- remembers which copies were recalled (plans.lua), so that each leaves the count once.

--#include regroup.lua
--#settings GROUP COLLAPSE WIDTH

-- Returns the group with a collapse key that was open when an id was assigned, or nil.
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

  for _, member in ipairs(redis.call('ZRANGEBYSCORE', box.changes, span(GROUP, id))) do -- the group has ended
    local origin = string.match(member, '^o(%d+)$')
    local group = origin and origin + 0 <= id and spanning(itemOf(box, origin))
    if group then
      return group
    end
  end
end

-- Returns what findGroup does, with the event put back among those that the group holds. trace is the end of its frame.
local function findForgotten(box, id, trace)
  local recalled = redis.call('ZSCORE', box.changes, '1r' .. digits(id))
  local group = not recalled and groupAt(box, id, string.match(trace, '"collapseKey":"([^"]*)"'))
  if not group then
    return nil
  end

  -- Its place is in a gap of the count. The recall of a last event moves a gap before the event that is then last.
  local frame, before, counted = group.frame, nil, 0
  group.at = nil
  for i, event in ipairs(group.events) do
    local count = readTally(event.frame).count
    if count > counted + 1 and not (group.at and group.events[group.at].id > id) then
      group.at, frame, before = i, event.frame, counted
    end
    counted = count
  end
  if group.events[1] and not group.at then
    return nil
  end

  local tally, from, upTo = readTally(frame)
  local actor = readTally(trace).actors[1]
  tally.count, tally.actors = before and before + 1 or tally.count, latestActors(actor, tally.actors)

  group.at = group.at or 1
  table.insert(group.events, group.at, {
    id = id, sign = actor and '+' or '-', note = '', frame = writeTally(frame, tally, from, upTo), forgotten = true,
  })
  return group
end
