-- Keeps a log that may be full within its length (inbox/trim.go). The state's field trim1 has three words:
--
--   the length for which it holds
--   a seq: with a flow the log's last one, so that any other writer invalidates it; otherwise the last that needs no check
--   the flow of all entries, or the number of entries beyond which the log needs a scan

--#include start.lua inbox/flow.lua
--#settings LOG_LENGTH MAXLEN
--#fields user

-- Is called before an entry is appended, with that field. Returns its new value, and whether the log can simply be cut.
local function checkLength(n, entry, plan)
  if LOG_LENGTH < 10 and not plan and not n.noBell then -- a tenth spares nothing
    return nil, true
  end

  local length, seq, rule = string.match(plan or '', '^(%d+) (%d+) (.*)')
  local limit = length == MAXLEN and tonumber(rule)

  if limit and entry.seq <= seq + 0 then
    return plan, false
  elseif not limit and length == MAXLEN and entry.seq == seq + 1 and rule == flowOf(entry.frame) then
    return string.format('%s %d %s', length, entry.seq, rule), true
  end

  limit = limit or LOG_LENGTH
  local room = limit - redis.call('XLEN', n.log) - 1
  if room < 0 then
    lines[1] = lines[1] .. ' ' .. n.user
    room = math.floor(LOG_LENGTH / 10) -- in case the scan fails
  end
  return string.format('%s %d %d', MAXLEN, entry.seq + room, limit), false
end
