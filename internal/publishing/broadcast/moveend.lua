-- Ends the move of a finished broadcast out of the common slot, the Cluster slot in which all broadcasts are accepted
-- (move.go). It deletes the broadcast there, if the copy in the broadcast's own slot has the same revision.
--
-- KEYS  1 to 4 the broadcast's keys in the common slot (place.keys)   5 leavingKey
-- ARGV  1 the broadcast's ID   2 the revision of the copy, or '' if there is no copy
-- Returns 'stays' if the broadcast must still be moved later. Otherwise it returns 'left', and removes the broadcast
-- from `leavingKey`, the set of broadcasts that are waiting to move.

--#include clock.lua movable.lua

local record, pages, moving, leaving = KEYS[1], KEYS[2], KEYS[3], KEYS[5]
local id, copied = ARGV[1], ARGV[2]

local rev = movableRevision(record)
if rev then
  if rev ~= copied then
    return reply('stays')
  end
  redis.call('DEL', record, pages, moving)
end

redis.call('ZREM', leaving, id)
return reply('left')
