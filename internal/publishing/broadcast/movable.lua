-- Returns the broadcast's revision if the broadcast may move to another Cluster slot, and otherwise false. `record` is
-- the key of its record. Only a finished broadcast may move. An announcement (a broadcast to everyone) never moves,
-- because all nodes keep reading its record and updating its counts. Only announcements and unfinished broadcasts have
-- the field `audience` in their record.
local function movableRevision(record)
  local finished, audience, rev = unpack(redis.call('HMGET', record, 'finished', 'audience', 'rev'))
  return finished and not audience and rev
end
