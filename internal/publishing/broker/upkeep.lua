-- What a publish does only now and then to keep a log small. If Redis rejects a step, the publish still counts.

--#include inbox/clock.lua inbox/raise.lua
--#settings RETENTION KEEP_LOG KEEP_STATE BESIDE_LOG
--#keys log state

-- Trims what is older than the retention, renews the expiries of a log and its state, and shrinks a new
-- log. before is the id before the newest one, false if the user had no state.
--
-- The newest id is ahead ms later than the clock. Lifetimes count from that id, which never goes back, so a clock
-- that is behind shortens none. A log that has more time left therefore got it from a longer retention.
local function renew(n, before, ahead)
  local log = n.log
  local left, life = before and redis.pcall('PTTL', log), KEEP_LOG + ahead
  if type(left) == 'number' and left > 0 and now + left < before + RETENTION then
    applyRaise(log, before, left, life)
  elseif type(left) == 'number' and left > life + 60000 then
    for suffix, margin in string.gmatch(BESIDE_LOG, '(%S+) (%d+)') do -- their own writes never shorten them
      local key = string.sub(log, 1, -#'log' - 1) .. suffix
      local has = redis.pcall('PTTL', key)
      if type(has) == 'number' and has > life + margin then
        redis.pcall('PEXPIRE', key, string.format('%d', life + margin))
      end
    end
  end
  redis.pcall('XTRIM', log, 'MINID', string.format('%d', now - RETENTION))
  redis.pcall('PEXPIRE', log, string.format('%d', life))
  redis.pcall('PEXPIRE', n.state, string.format('%d', KEEP_STATE + ahead))
  if (not left or left == -1) and redis.pcall('XLEN', log) == 1 then
    -- Redis reserves 4 KB for a new stream, and a copy takes only what it needs. The copy has the log's
    -- expiry and slot. Only a new log may be copied, because on Kvrocks a second copy of the same stream gets back
    -- the entries that were deleted since the first.
    local copy = log .. ':copy'
    if redis.pcall('COPY', log, copy, 'REPLACE') == 1 and redis.pcall('RENAME', copy, log).err then
      redis.pcall('DEL', copy)
    end
  end
end
