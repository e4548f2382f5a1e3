-- Reads the state of several inboxes, one for each row of keys. Returns a list with each inbox's summary (summary.lua).
-- If a user has paused notifications, that user's summary ends with an extra value: {the end of the pause in Unix ms}.

--#include summary.lua

-- Returns the end of the user's pause in Unix ms, or 0 if none is stored. That time is the last field of the user's
-- stored preferences (recipients/record.go). The key of the preferences is not passed in KEYS. The script can read it
-- anyway, because it is in the same Cluster slot as the log.
local function pauseEnd(row)
  local tail = redis.pcall('GETRANGE', string.sub(row.log, 1, -#'log' - 1) .. 'preferences', '-30', '-1')
  return type(tail) == 'string' and tonumber(string.match(tail, '"pausedMs":(%d+)}$') or '') or 0
end

local reply, op = {}, nil
for i = 1, rowCount do
  op = rowAt(i, op)
  local list = summary(op)
  local ends = op.paused and list[1] and pauseEnd(op)
  if ends and ends > now then
    list[#list + 1] = { ends }
  end
  reply[i] = list
end
return reply
