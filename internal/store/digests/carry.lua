-- Moves some members of a digest window to another window, which is not open to new notifications. digests.go describes
-- the keys `windows` and `members`.
--
-- A full Redis accepts the script's HSET only if a member moves, because the move begins with a deletion. A repeated
-- call, which finds that the members have already moved, therefore fails there.
--
--   channel  the channel of both windows
--   window   the window that the members leave
--   target   the window that they join
--   ids      their IDs, with a space before and after each
--   closes   when `target` closes, Unix ms
--   keep     how long the keys are needed, ms
--
-- Returns 1.

--#include redisx/lifetime.lua
--#keys windows members
--#args channel window target ids closes keep

local keys = rowAt(1)
local call, windows, members = redis.call, keys.windows, keys.members
local from, to = channel .. ' ' .. window, channel .. ' ' .. target

for _, member in ipairs(call('ZRANGE', members, '0', '-1')) do
  local name, id, code = string.match(member, '^(%S+ %d+) (%d+)(.*)')
  if name == from and string.find(ids, ' ' .. id .. ' ', 1, true) then
    call('ZREM', members, member)
    call('ZADD', members, id, to .. ' ' .. id .. code)
    call('HSET', windows, to, closes)
  end
end

-- The new window's lane (Lane in lane.go) is the old lane with '+' in front, which marks it as a continuation. The mark
-- cannot go at the end, because nodes of older releases read the digest's hour from the end of the lane's name.
local lane = call('HGET', windows, from .. ' l') or ''
if call('HEXISTS', windows, to) == 1 then
  call('HSET', windows, to .. ' l', '+' .. string.gsub(lane, '^%+', ''))
end

call('PEXPIRE', windows, longerLife(windows, keep))
call('PEXPIRE', members, longerLife(members, keep))
return 1
