-- Stores a user's unread counts by source (sources.lua), unless the inbox has changed or was erased since they were
-- counted. Returns 0.
--
--   since    the state's field `changed` at that time
--   upTo     the newest ID at that time
--   encoded  the lines

--#include sourcesfield.lua
--#settings SOURCES_FIELD
--#keys state
--#fields since upTo encoded

local op = rowAt(1)
local last, changed = unpack(redis.call('HMGET', op.state, 'last', 'changed'))
if last and (changed or '0') == op.since then
  redis.call('HSET', op.state, SOURCES_FIELD, stamped(op.since, op.upTo .. '\n' .. op.encoded))
end
return 0
