-- Changes the time at which a digest window closes. It works in a full Redis.
--
--   name     "<channel> <window>"
--   at       the new time, Unix ms. A time in the past means now.
--   byTimer  whether the caller is the window's own timer. Other callers cannot move a window that is overdue or closes
--            within five seconds, because its timer may be sending it already, and the digest would go out twice.
--   summary  whether to mark the window as the summary of a pause. It is marked even if its time does not change.
--
-- Returns the new time, or 0 if the window has ended, already closes at `at`, or may not be moved by this caller.

--#include inbox/clock.lua inbox/digits.lua
--#keys windows
--#args name at:number byTimer:bool summary:bool

local windows = rowAt(1).windows
local closes = redis.call('HGET', windows, name)
if closes and summary then
  -- This removes nothing. A full Redis accepts HSET only after a deletion.
  redis.call('HDEL', windows, '')
  redis.call('HSET', windows, name .. ' d', '1')
end
if not closes or closes + 0 == at or (not byTimer and closes + 0 < now + 5000) then
  return 0
end

closes = math.max(at, now)
-- This removes nothing. A full Redis accepts HSET only after a deletion.
redis.call('HDEL', windows, '')
redis.call('HSET', windows, name, digits(closes))
return closes
