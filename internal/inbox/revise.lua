-- Stores the next revision of a notification, for an update or an action.

--#include inbox.lua edits.lua frame.lua changeset.lua

-- Forgets the messages of notifications that the log has trimmed, once these are the most.
local function prune(box)
  local edits = redis.call('HLEN', box.edits)
  if edits <= 2 or edits <= 2 * redis.call('XLEN', box.log) then
    return
  end
  local first = redis.call('XRANGE', box.log, '-', '+', 'COUNT', 1)[1]
  local oldest = tonumber(string.match(first[1], '%d+'))
  for _, id in ipairs(redis.call('HKEYS', box.edits)) do
    if tonumber(id) < oldest then
      redis.call('HDEL', box.edits, id)
    end
  end
end

-- Replaces the details and the message of a frame by rest, and tells the user's devices. fields are as
-- fieldsOf returns them, and get the new revision. The devices are told the time ts, by default now.
-- Returns the new frame.
local function revise(box, fields, rest, ts)
  fields.rev = (fields.rev or 1) + 1
  local frame = headOf(fields) .. rest
  redis.call('HSET', box.edits, digits(fields.id), frame)
  redis.call('PEXPIRE', box.edits, lifeOf(box))
  prune(box)
  if fields.inbox == false then -- no client has it
    nextChange(box)
    storeChange(box)
    return frame
  end

  recordChange(box, nextChange(box), fields.id, 'u')
  keepChanges(box)
  tell(box, updateFrame(fields.id, fields.rev, ts or now, rest))
  return frame
end
