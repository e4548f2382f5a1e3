-- Stores a user's encoded index (index.go), unless the log is gone: the user may have been erased meanwhile.
-- Returns 0.

--#keys index log
--#fields encoded

local op = rowAt(1)
local life = redis.call('PTTL', op.log)
if life > 0 then
  redis.call('SET', op.index, op.encoded, 'PX', string.format('%d', life))
end
return 0
