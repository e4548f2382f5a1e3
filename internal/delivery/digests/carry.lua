-- Moves some members of a digest window to another window, which is not open to new notifications. A window collects
-- the notifications for one digest, and those notifications are its members. digests.go describes the keys `windows`
-- and `members`.
--
--   channel  the channel of both windows
--   window   the window that the members leave
--   target   the window that they join
--   ids      their IDs, separated by spaces
--   closes   when `target` closes, Unix ms
--   keep     how long the keys are needed, ms
--   summary  whether `target` continues the summary of a pause, so that the pause does not hold it
--
-- Returns 1. It works in a full Redis.

--#include redisx/lifetime.lua member.lua
--#keys windows members
--#args channel window target ids closes keep summary:bool

local keys = rowAt(1)
local call, windows, members = redis.call, keys.windows, keys.members
local from, to = channel .. ' ' .. window, channel .. ' ' .. target

if moveMembers(members, from, to, ids) then
  call('HSET', windows, to, closes)
end

-- A user can have several windows open on one channel, for example one for each workspace. Each is in a different
-- "lane" (lane.go). Give `target` the old window's lane name with '+' in front, which records that this script created
-- it. The '+' cannot go at the end, because older releases read a daily or weekly digest's closing time from there.
local lane = call('HGET', windows, from .. ' l') or ''
if call('HEXISTS', windows, to) == 1 then
  call('HSET', windows, to .. ' l', '+' .. string.gsub(lane, '^%+', ''))
  if summary then
    call('HSET', windows, to .. ' d', '1')
  end
end

call('PEXPIRE', windows, longerLife(windows, keep))
call('PEXPIRE', members, longerLife(members, keep))
return 1
