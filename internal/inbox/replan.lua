-- The last step of trimming a log that was too long, after Go has read ("scanned") the log to choose what to remove
-- (trim.go). If all entries have the same source (workspace and kind), the script cuts the log to its length limit.
--
-- It also writes the field `trim1` of the user's state, which later publishes read (broker/length.lua). If all entries
-- have the same source, the field lets those publishes cut the log themselves. Otherwise it tells them when to ask for
-- another scan.
--
--   value  the number of entries beyond which the log needs another scan
--   flow   the source of the entries that the scan has kept, or '' if their sources differ or the scan has found
--          email-only entries
--   upTo   the newest ID that the scan has seen
--
-- Returns 1 if the log needs another scan at once, and otherwise 0.

--#include changeset.lua flow.lua insist.lua
--#settings MAXLEN COLLAPSE
--#fields value flow upTo

local MOST_NEWER = 128
local op = rowAt(1)
local seq, last = unpack(redis.call('HMGET', op.state, 'seq', 'last'))
if not seq then -- The user was erased.
  return 0
end

-- Reports whether all entries that were added during the scan have the source `op.flow`. It returns false if there are
-- too many to check.
local function hasOneFlow()
  local newer = redis.call('XRANGE', op.log, op.upTo .. '-1', '+', 'COUNT', MOST_NEWER)
  for _, entry in ipairs(newer) do
    if flowOf(entry[2][FRAME]) ~= op.flow then
      return false
    end
  end
  return #newer < MOST_NEWER
end

if op.flow ~= '' and hasOneFlow() then
  redis.call('XTRIM', op.log, 'MAXLEN', MAXLEN)
  forgetTrimmed(op, COLLAPSE)
  redis.call('HSET', op.state, 'trim1', MAXLEN .. ' ' .. seq .. ' ' .. op.flow)
  return 0
end

insist('HSET', op.state, 'trim1', MAXLEN .. ' 0 ' .. op.value)
local grown = last ~= op.upTo and (op.flow ~= '' or redis.call('XLEN', op.log) > op.value + 0)
return grown and 1 or 0
