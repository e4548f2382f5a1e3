-- Ends a scan (trim.go), and tells later publishes what to do (broker/length.lua).
--
--   value  the length beyond which the log needs another scan
--   flow   that of all entries up to the id upTo, or ''
--
-- Returns 1 if it needs another scan now, else 0.

--#include changeset.lua flow.lua insist.lua
--#settings MAXLEN COLLAPSE
--#fields value flow upTo

local MOST_NEWER = 128
local op = rowAt(1)
local seq, last = unpack(redis.call('HMGET', op.state, 'seq', 'last'))
if not seq then -- the user was erased
  return 0
end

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
