-- Reads a log's entries for the index without their messages, from an ID on. It stops after about 256 KiB, or
-- after 128 entries.
--
-- Returns four values for each entry: its ID, when it ends, its frame up to the message, and the whole frame's size.

--#include entry.lua
--#keys log
--#fields from

local op = rowAt(1)
local reply, from, bytes = {}, op.from, 0

repeat
  local entries = redis.call('XRANGE', op.log, from, '+', 'COUNT', '8')
  for _, entry in ipairs(entries) do
    local frame = entry[2][FRAME]
    local _, headSize = string.find(frame, ',"message":', 1, true)
    local n = #reply
    reply[n + 1] = string.sub(entry[1], 1, -3)
    reply[n + 2] = entry[2][ENDS] or '0'
    reply[n + 3] = string.sub(frame, 1, headSize or #frame)
    reply[n + 4] = string.format('%d', #frame)
    from, bytes = '(' .. entry[1], bytes + #frame
  end
until #entries < 8 or #reply >= 4 * 128 or bytes >= 256 * 1024

return reply
