-- Deletes a finished broadcast from the common slot, once it has a copy in its own.
--
-- KEYS  1 to 4 place.keys, 5 leaving, 6 gathered
-- ARGV  1 its id
--       2 the revision of the copy, or '' if there is none
-- Returns 'left', or 'stays' if it is still to be moved.

--#include clock.lua movable.lua

local record, pages, moving, leaving, gathered = KEYS[1], KEYS[2], KEYS[3], KEYS[5], KEYS[6]
local id, copied = ARGV[1], ARGV[2]

local rev = movableRevision(record)
if rev then
  if rev ~= copied or redis.call('EXISTS', gathered) == 1 then
    return reply('stays')
  end
  redis.call('DEL', record, pages, moving)
end

redis.call('ZREM', leaving, id)
return reply('left')
