-- Returns the revision of a finished broadcast, or false. An announcement never moves: it keeps its audience, all nodes
-- read it, and its counts go on.
local function movableRevision(record)
  local finished, audience, rev = unpack(redis.call('HMGET', record, 'finished', 'audience', 'rev'))
  return finished and not audience and rev
end
