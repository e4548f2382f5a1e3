-- Functions that build the JSON fields "ids" and "things" of an event that Herald sends to the app's backend, such as
-- the event that notifications were read. "things" names the resource that each notification is about, so that the
-- backend need not store notifications' IDs.

--#include inbox.lua edits.lua frame.lua

-- Returns a notification's element of "things", or nil if it has no resource or is no longer in the log.
local function eventThing(box, id)
  local entry = redis.call('XRANGE', box.log, id, id)[1]
  if not entry or not string.find(entry[2][FRAME], ',"about":', 1, true) then
    return nil
  end

  -- Prefer the JSON in `box.edits` to the original in the log. An inbox item can stand for a group of notifications,
  -- and shows the newest. If that one is recalled, the item shows an earlier one, whose `ref` can differ. That change
  -- is stored only in `box.edits`.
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
