-- Returns the revision of the broadcast with this record if it may move to another slot, and otherwise false. Only a
-- finished broadcast may move. An announcement, whose record has an audience, never does, because all nodes keep
-- reading its record and updating its counts.
local function movableRevision(record)
  local finished, audience, rev = unpack(redis.call('HMGET', record, 'finished', 'audience', 'rev'))
  return finished and not audience and rev
end
