-- Begins a snapshot (snapshot.go): returns what can change about the entries of a log.
--
-- Returns {time in ms, 1 if a notification was updated, the values of the summary}. Without withCounts the
-- summary has only its first four values.

--#include clock.lua summary.lua
--#settings MARK_BYTES
--#keys state edits flags
--#fields withCounts:bool

local op, list = rowAt(1)
if op.withCounts then
  list = summary(op, true)
else
  local s = redis.call('HMGET', op.state, 'last', 'read', 'changed')
  list = { s[1] or 0, s[2] or 0, s[3] or 0, s[3] and redis.call('GETRANGE', op.flags, '0', MARK_BYTES) or '' }
end
return { now, list[3] ~= 0 and redis.call('EXISTS', op.edits) or 0, unpack(list) }
