-- Takes some notifications out of a digest window, and sets a new closing time for the rest. If none is left, the window
-- ends. It serves the windows that send their notifications one at a time (Advance in carry.go). digests.go describes
-- the keys `windows` and `members`. The script works in a full Redis.
--
--   channel   the window's channel
--   window    the window
--   finished  the IDs of the notifications that leave, separated by spaces
--   target    an unused window ID. They become members of that window, which counts as ended, so that they cannot
--             join another one.
--   length    the time until the window closes again, ms
--   expected  the closing time that the caller has read. If a newcomer has changed it, the window closes again at once.
--   keep      how long the keys are needed after that, ms
--
-- Returns the new closing time in Unix ms, or 0 if the window has ended.

--#include inbox/clock.lua inbox/digits.lua redisx/lifetime.lua member.lua
--#keys windows members
--#args channel window finished target length:number expected keep:number

local PAGE = 16

local keys = rowAt(1)
local call, windows, members = redis.call, keys.windows, keys.members
local name = channel .. ' ' .. window

-- Returns the lowest ID in the window that is at least `lowest`, or nil.
local function oldestFrom(lowest)
  for rank = call('ZCOUNT', members, '-inf', '(' .. lowest), call('ZCARD', members) - 1, PAGE do
    for _, member in ipairs(call('ZRANGE', members, digits(rank), digits(rank + PAGE - 1))) do
      local itsName, id = string.match(member, '^(%S+ %d+) (%d+)')
      if itsName == name then
        return id
      end
    end
  end
end

local closes, previous = unpack(call('HMGET', windows, name, name .. ' o'))
if not closes then
  return 0
end

moveMembers(members, name, channel .. ' ' .. target, finished)
call('HDEL', windows, name .. ' r', name .. ' s')

local oldest = previous and oldestFrom(previous) or oldestFrom('0')
if not oldest then
  local open = channel .. '/' .. (call('HGET', windows, name .. ' l') or '')
  if call('HGET', windows, open) == window then
    call('HDEL', windows, open)
  end
  call('HDEL', windows, name, name .. ' l', name .. ' o', name .. ' d')
  return 0
end

-- The time must change, because a timer is identified by it.
closes = math.max(now + (closes == expected and length or 0), closes + 1, expected + 1)
call('HSET', windows, name, digits(closes), name .. ' o', oldest)
call('PEXPIRE', windows, longerLife(windows, digits(length + keep)))
call('PEXPIRE', members, longerLife(members, digits(length + keep)))
return closes
