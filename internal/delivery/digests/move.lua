-- Changes the time at which a digest window closes. It works in a full Redis.
--
--   name     "<channel> <window>"
--   at       the new time, Unix ms. A time in the past means now.
--   byTimer  whether the caller is the window's own timer, which sends the digest when the window closes. Other callers
--            cannot move a window that is overdue or closes within five seconds. The timer may already be sending that
--            digest, which would then go out twice.
--   summary  whether to mark the window's digest as the summary of what the user has missed during a pause. The mark is
--            set even if the closing time does not change.
--
-- Returns the new time, or 0 if the window has ended, already closes at `at`, or may not be moved by this caller.

--#include inbox/clock.lua inbox/digits.lua
--#keys windows
--#args name at:number byTimer:bool summary:bool

local windows = rowAt(1).windows
local closes = redis.call('HGET', windows, name)
if closes and summary then
  -- This HDEL removes nothing. It is here because a full Redis accepts HSET only if the script has already run a write
  -- command.
  redis.call('HDEL', windows, '')
  redis.call('HSET', windows, name .. ' d', '1')
end
if not closes or closes + 0 == at or (not byTimer and closes + 0 < now + 5000) then
  return 0
end

closes = math.max(at, now)
-- This HDEL removes nothing. It is here because a full Redis accepts HSET only if the script has already run a write
-- command.
redis.call('HDEL', windows, '')
redis.call('HSET', windows, name, digits(closes))
return closes
