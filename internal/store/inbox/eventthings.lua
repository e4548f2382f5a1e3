-- Functions that build the JSON fields "ids" and "things" of an event for the backend. "things" names the resource of
-- each notification that has one and is still in the log, so that a backend need not store notifications' IDs.

--#include inbox.lua edits.lua frame.lua

-- Returns a notification's element of "things", or nil if it has no resource or is no longer in the log.
local function eventThing(box, id)
  local entry = redis.call('XRANGE', box.log, id, id)[1]
  if not entry or not string.find(entry[2][FRAME], ',"about":', 1, true) then
    return nil
  end

  -- Prefer the edited frame. If the notification is a group, a recall may have made it show an earlier notification,
  -- which can have another value in the field `ref`.
  local fields = fieldsOf(redis.call('HGET', box.edits, id) or entry[2][FRAME])
  local element = '{"id":' .. id
  for _, name in ipairs({ 'workspace', 'about', 'ref' }) do
    if fields[name] then
      element = element .. ',"' .. name .. '":' .. cjson.encode(fields[name])
    end
  end
  return fields.about and element .. '}'
end

-- Returns both fields as JSON text, but leaves out "things" if it would be empty. `ids` is a string of IDs, separated
-- by commas.
local function idsAndThings(box, ids)
  local things = {}
  for id in string.gmatch(ids, '%d+') do
    things[#things + 1] = eventThing(box, id)
  end
  return '"ids":[' .. ids .. ']' .. (things[1] and ',"things":[' .. table.concat(things, ',') .. ']' or '')
end
