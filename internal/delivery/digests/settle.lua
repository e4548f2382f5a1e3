-- Stores what is left of a window after an attempt: the receivers that are still waiting, or nothing.
--
-- name is "<channel> <window>". Unless the window ends, waiting has the receivers. One may be ''.
-- It releases the lock of retry.lua if holder has it.

--#keys windows members state
--#args name ends:bool waiting holder

local keys = rowAt(1)
local windows = keys.windows
if redis.call('EXISTS', keys.state) == 0 then -- a notification may have joined while its user was being erased
  redis.call('DEL', windows, keys.members)
elseif ends then
  for _, field in ipairs(redis.call('HKEYS', windows)) do
    if field == name or string.sub(field, 1, #name + 1) == name .. ' ' then
      redis.call('HDEL', windows, field)
    end
  end
elseif redis.call('HEXISTS', windows, name) == 1 then
  if waiting == '' then -- all receivers, unless another timer has reached some meanwhile
    waiting = redis.call('HGET', windows, name .. ' r') or ''
  end
  redis.call('HDEL', windows, name .. ' r') -- a full Redis accepts HSET only after a deletion
  redis.call('HSET', windows, name .. ' r', waiting)

  if string.match(redis.call('HGET', windows, name .. ' s') or '', '^%d+ (.*)') == holder then
    redis.call('HDEL', windows, name .. ' s')
  end
end
return 1
