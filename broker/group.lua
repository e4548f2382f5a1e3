-- Counts the events of a group. Its collapse key replaces the older item, so what is left to do here is to
-- carry the numbers and actors of that item's frame (notify.appendGroup) into the new one.
--
-- What a frame does not tell is in members of the sort GROUP (inbox/inbox.lua), whose score has the id of
-- the group's newest item:
--
--   'a', the collapse key, and for each actor a space and a digest of the id
--   'o' and the id of the group's first item, which tells a group from an earlier one with its key
--   'f' and the id of the event that has planned the group's last fallback, which so finds the newest item
--   'w', that id, a space, and when the fallback is due. Later events plan none while it exists;
--        inbox/follow.lua removes it

--#include start.lua inbox/inbox.lua inbox/changeset.lua

local MOST_ACTORS, SHOWN_ACTORS = 1000, 3
local LOST_AFTER = 3600000 -- ms after it was due, a fallback no longer stands in for later events

-- Returns the count, the number of actors and the actors in a frame or tail, and the positions where the
-- text before them ends and that after them begins. Strings there contain no quotes or braces.
local function readGroup(text)
  local from = string.find(text, ',"count":', 1, true)
  local upTo = string.find(text, ']},', from, true)
  local part, actors = string.sub(text, from, upTo), {}
  for actor in string.gmatch(part, '{[^}]*}') do
    actors[#actors + 1] = actor
  end
  local count, actorCount = string.match(part, '(%d+),"actorCount":(%d+)')
  return count + 0, actorCount + 0, actors, from - 1, upTo
end

local function actorID(actor) return string.match(actor, '^{"id":"([^"]*)') end

-- Returns the user's unread group with this collapse key, or an empty one.
local function loadGroup(k, user, name)
  --#settings COLLAPSE GROUP WIDTH
  local box = openInbox(k, user, sharded)
  local tally = { count = 0, actorCount = 0, actors = {}, digests = 'a' .. name }
  local group = { box = box, tally = tally, members = {}, before = {} } -- members now and in Redis, by first letter
  local old = redis.call('ZSCORE', box.changes, 'k' .. name)
  if not old then
    return group
  end
  old = old - COLLAPSE * WIDTH
  local read, archived = standing(box, old, markOf(box, old))
  local entry = not read and not archived and entryOf(box, old)
  for _, member in ipairs(redis.call('ZRANGEBYSCORE', box.changes, span(GROUP, old, old))) do
    local sort = string.sub(member, 1, 1)
    if entry or sort == 'a' or sort == 'o' then -- a group that has ended keeps its fallback, in case it is marked as unread
      group.before[sort] = member
    end
    if entry then
      group.members[sort] = member
    end
  end
  if entry then
    tally.count, tally.actorCount, tally.actors = readGroup(entry[2][FRAME])
    tally.digests, group.continued = group.members.a or tally.digests, true
  end
  return group
end

-- Returns a group's tally with the event of a tail added, and the tail that shows it.
local function addEvent(tally, text)
  local _, _, actors, before, after = readGroup(text)
  local id, actorCount, digests = actors[1] and actorID(actors[1]), tally.actorCount, tally.digests
  for _, other in ipairs(tally.actors) do
    if #actors < SHOWN_ACTORS and actorID(other) ~= id then
      actors[#actors + 1] = other
    end
  end
  if id and actorCount < MOST_ACTORS then
    local digest = ' ' .. string.sub(redis.sha1hex(id), 1, 16)
    if not string.find(digests, digest, 1, true) then
      actorCount, digests = actorCount + 1, digests .. digest
    end
  end
  local numbers = string.format(',"count":%d,"actorCount":%d,"actors":[', tally.count + 1, actorCount)
  return { count = tally.count + 1, actorCount = actorCount, actors = actors, digests = digests },
    string.sub(text, 1, before) .. numbers .. table.concat(actors, ',') .. string.sub(text, after)
end

local function awaitsFallback(group)
  return group.members.w and now < string.match(group.members.w, ' (%d+)') + LOST_AFTER
end

-- The collapse that follows sees to the zset's expiry.
local function saveGroup(group)
  --#settings GROUP WIDTH
  local changes, score = group.box.changes, digits(GROUP * WIDTH + group.id)
  group.members.a, group.members.o = group.tally.digests, group.members.o or 'o' .. digits(group.id)
  for sort, member in pairs(group.before) do
    if member ~= group.members[sort] then
      redis.call('ZREM', changes, member)
    end
  end
  for _, member in pairs(group.members) do
    redis.call('ZADD', changes, score, member)
  end
  if not group.continued then
    forgetTrimmed(group.box, GROUP)
  end
end

-- Returns store, announce and planFallback (steps.lua) for a call that has groups. A request announces only
-- once all of it is stored, and any failure before is one of store. So groups are kept in memory until then,
-- and a request that is undone leaves nothing of its events.
local function countGroups(plainStore, plainAnnounce, plainPlan)
  --#settings QUIET GROUP_MARK
  local unsaved, group = {}, nil -- group is that of the notification that is being stored

  -- Passes on the results of store. If it has appended, they end with the id and four more values.
  local function note(key, tally, ...)
    if select('#', ...) >= 5 then
      unsaved[key], group.tally, group.id = group, tally, select(-5, ...) + 0
    end
    return ...
  end

  local function storeEvent(k, a, kind, text)
    local name = ARGV[a + 5]
    if kind > QUIET or string.sub(name, 1, #GROUP_MARK) ~= GROUP_MARK then
      group = nil
      return plainStore(k, a, kind, text)
    end
    local key = KEYS[k] .. name
    group = unsaved[key] or loadGroup(k, ARGV[a], name)
    local tally, counted = addEvent(group.tally, text)
    return note(key, tally, plainStore(k, a, kind, counted))
  end

  local function settle(ok, result, ...)
    if not ok then
      unsaved = {}
      error(result, 0)
    end
    return result, ...
  end

  local function saveAndAnnounce(...)
    for _, one in pairs(unsaved) do
      pcall(saveGroup, one)
    end
    unsaved = {}
    return plainAnnounce(...)
  end

  local function planOnce(k, user, how, id)
    if group and awaitsFallback(group) then
      return nil
    elseif group then -- how has the delay in seconds, at its start or at the end of a reference
      local delay = string.match(how, '^%d+') or string.match(how, '%d+$')
      group.members.f, group.members.w = 'f' .. id, 'w' .. id .. ' ' .. digits(now + delay * 1000)
    end
    return plainPlan(k, user, how, id)
  end

  return function(...) return settle(pcall(storeEvent, ...)) end, saveAndAnnounce, plainPlan and planOnce
end
