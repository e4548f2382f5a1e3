-- Removes a user's oldest notifications to free memory, and tells the user's devices. It works in a full Redis.
--
--   from  the oldest ID that the caller has seen in the log. expire.lua may have removed it since.
--   upTo  the newest ID to remove
--
-- Returns {the oldest remaining ID}, or {'0'} if no notification remains. If the unread count is lower than the badge
-- on the user's phones, withBadge (badge.lua) inserts a marker before the ID.

--#include change.lua tidy.lua trimmed.lua insist.lua badge.lua
--#settings LOG_LENGTH
--#keys index
--#fields from:number upTo:number

if box.last == 0 then -- The user was erased, or the user's keys have expired.
  return { '0' }
end

if redis.call('EXISTS', box.state) == 1 then
  insist('HSET', box.state, 'evictedUpTo', digits(op.upTo), 'changed', digits(nextChange(box)))

  -- The user's state records the range of evicted IDs. If the log is at its length limit, assume that the limit, and
  -- not an eviction, removed the notifications before `op.from`, and begin a new range. Otherwise keep the start of any
  -- existing range.
  local full = redis.call('XLEN', box.log) >= LOG_LENGTH
  redis.call(full and 'HSET' or 'HSETNX', box.state, 'evictedFrom', digits(op.from))
end

redis.call('XTRIM', box.log, 'MINID', digits(op.upTo + 1))
tidy(box)
forgetBefore(op, op.upTo + 1)
forgetItems(box.log, op.upTo + 1)

if box.head then
  compact(box.log, box.head)
else
  redis.call('DEL', box.log)
  redis.pcall('DEL', box.expiring)
end

-- Tell the user's devices. The field `room` says how many more notifications fit in the log. When a client gets a
-- message with `room` and an `expiresIn` of 0, it asks the server where the inbox begins, and drops the notifications
-- that are gone.
local unread, unseen = counts(box)
local room = digits(math.max(0, LOG_LENGTH - box.length))
tell(box, '{"type":"read","upTo":0,"expiresIn":0,"room":' .. room .. tail(box.last, unread, unseen))

return withBadge(box, unread, { digits(box.head and idOf(box.head) or 0) })
