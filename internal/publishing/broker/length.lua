-- Part of the publish script. It keeps a user's log, the Redis stream of their notifications, within its length limit.
-- If all entries have the same source (workspace and kind), XADD can simply cut off the oldest. Otherwise the Go caller
-- must scan the log to choose what to remove (inbox/trim.go), and this file decides when to ask for a scan.
--
-- To avoid checking the log at every publish, the script keeps the field `trim1` in the user's hash `state`. The field
-- has one of two forms:
--
--   <length> <seq> <source>     All entries up to the sequence number `seq` have this source. If another script
--                               appends an entry without updating the field, `seq` falls behind, and the field is
--                               ignored.
--   <length> <seq> <threshold>  The log needs a scan once it has more than `threshold` entries. The entries are not
--                               counted again until a new entry's sequence number exceeds `seq`.
--
-- `threshold` (`limit` in the code) starts as LOG_LENGTH, and each scan chooses it anew. `length` is the value of
-- LOG_LENGTH when the field was written. The field is ignored if that setting has changed.

--#include start.lua inbox/flow.lua
--#settings LOG_LENGTH MAXLEN
--#fields user

-- Decides how the log is trimmed, and must be called before `entry` is appended. `n` is the notification's row of
-- arguments (start.lua), and `plan` is the current value of `trim1`. Returns the new value of `trim1` (nil if there is
-- nothing to store), and whether XADD may cut the log. To ask for a scan, the function adds the user to the first line
-- of the script's reply (start.lua).
local function checkLength(n, entry, plan)
  -- A scan lets each source keep its newest LOG_LENGTH / 10 entries, even if they are beyond the length limit (Spared
  -- in inbox/spare.go). If LOG_LENGTH is below 10, that rounds down to none, so XADD may cut without a scan.
  if LOG_LENGTH < 10 and not plan and not n.noBell then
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
    -- In case this scan fails, check again after another LOG_LENGTH / 10 entries.
    room = math.floor(LOG_LENGTH / 10)
  end
  return string.format('%s %d %d', MAXLEN, entry.seq + room, limit), false
end
