-- Reads and writes the numbers and actors of a group in a frame or tail (notify.appendGroup). Strings there
-- contain no quotes or braces.

local MOST_ACTORS = 1000 -- that a group counts

-- Returns {count, actorCount, actors}, and the positions where the text before them ends and that after
-- them begins.
local function readTally(text)
  local from = string.find(text, ',"count":', 1, true)
  local upTo = string.find(text, ']},', from, true)
  local part, actors = string.sub(text, from, upTo), {}
  for actor in string.gmatch(part, '{[^}]*}') do
    actors[#actors + 1] = actor
  end
  local count, actorCount = string.match(part, '(%d+),"actorCount":(%d+)')
  return { count = count + 0, actorCount = actorCount + 0, actors = actors }, from - 1, upTo
end

local function writeTally(text, tally, before, after)
  local numbers = string.format(',"count":%d,"actorCount":%d,"actors":[', tally.count, tally.actorCount)
  return string.sub(text, 1, before) .. numbers .. table.concat(tally.actors, ',') .. string.sub(text, after)
end

local function actorID(actor) return string.match(actor, '^{"id":"([^"]*)') end

local function actorDigest(id) return ' ' .. string.sub(redis.sha1hex(id), 1, 16) end

-- Changes how many events an actor has in a group's member 'a' (broker/group.lua). Returns the new member, and
-- the number before.
local function countActor(digests, id, change)
  local digest = actorDigest(id)
  local from, upTo = string.find(digests, digest, 1, true)
  if not from then
    return change > 0 and digests .. digest or digests, 0
  end

  local number = string.match(string.sub(digests, upTo + 1, upTo + 16), '^:%d+') or ''
  local events = number == '' and 1 or string.sub(number, 2) + 0
  local counted = ''
  if events + change > 1 then
    counted = string.format('%s:%d', digest, events + change)
  elseif events + change == 1 then
    counted = digest
  end
  return string.sub(digests, 1, from - 1) .. counted .. string.sub(digests, upTo + #number + 1), events
end

-- Returns the actors to show after an event. actor is its own, or nil.
local function latestActors(actor, earlier)
  local SHOWN_ACTORS = 3
  local actors, id = { actor }, actor and actorID(actor)
  for _, other in ipairs(earlier) do
    if #actors < SHOWN_ACTORS and actorID(other) ~= id then
      actors[#actors + 1] = other
    end
  end
  return actors
end
