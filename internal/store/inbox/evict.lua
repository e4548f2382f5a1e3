-- Removes a user's oldest notifications to free memory, and tells the user's devices. It works in a full Redis.
--
--   from  the oldest ID that the caller has seen in the log. expire.lua may have removed it since.
--   upTo  the newest ID to remove
--
-- Returns {the oldest remaining ID}, which is '0' if none remains. badge.lua may put a value in front.

--#include change.lua tidy.lua trimmed.lua insist.lua badge.lua
--#settings LOG_LENGTH
--#keys index
--#fields from:number upTo:number

if box.last == 0 then -- The user was erased.
  return { '0' }
end

if redis.call('EXISTS', box.state) == 1 then
  insist('HSET', box.state, 'evictedUpTo', digits(op.upTo), 'changed', digits(nextChange(box)))

  -- The state records the range of evicted IDs. If the log is full, the notifications before it were removed by the
  -- length limit and not by an eviction, so the range begins anew.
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

-- When clients get a frame with room and with an expiresIn of 0, they fetch the inbox's bounds, and drop the
-- notifications that are gone.
local unread, unseen = counts(box)
local room = digits(math.max(0, LOG_LENGTH - box.length))
tell(box, '{"type":"read","upTo":0,"expiresIn":0,"room":' .. room .. tail(box.last, unread, unseen))

return withBadge(box, unread, { digits(box.head and idOf(box.head) or 0) })
