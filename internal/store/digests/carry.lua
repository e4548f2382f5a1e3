-- Moves some members of a window to a new one, which nothing else joins. It works in a full Redis.
--
--   ids     of the members, with a space before and after each
--   closes  when the window target closes, Unix ms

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

-- The mark comes first, because older nodes read the hour from the end of a lane.
local lane = call('HGET', windows, from .. ' l') or ''
if call('HEXISTS', windows, to) == 1 then
  call('HSET', windows, to .. ' l', '+' .. string.gsub(lane, '^%+', ''))
end

call('PEXPIRE', windows, longerLife(windows, keep))
call('PEXPIRE', members, longerLife(members, keep))
return 1
