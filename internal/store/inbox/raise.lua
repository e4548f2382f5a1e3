-- Defines applyRaise, which applies a longer retention to a user whose keys got their expiry under a shorter one.
--
-- A notification's marks and edits expire an hour after the notification does, but the log is trimmed only by a publish
-- or a sweep. So the log can still contain expired notifications whose marks and edits are gone. applyRaise trims
-- those, so that the longer retention does not bring them back.

--#include clock.lua entry.lua
--#settings BESIDE_LOG STORED_TS

-- Trims the log, and extends the user's other keys. The caller then gives the log the lifetime life, in ms. last is the
-- ID that was the user's newest when the log got its present expiry, and left is the log's PTTL. Most callers cannot
-- declare the other keys, which works because they are in the log's slot.
local function applyRaise(log, last, left, life)
  -- The log expires one old retention after its last publish, so that publish's time reveals the old retention. Use the
  -- frame's ts, because an ID is later than its publish if the clock had stepped back.
  local newest = redis.pcall('XREVRANGE', log, string.format('%d', last), '-', 'COUNT', '1')[1]
  local ts = newest and string.match(newest[2][FRAME], STORED_TS .. '(%d+)')
  if ts then
    local published = last - math.max(0, string.match(newest[1], '%d+') - ts)
    -- A retention under 16 hours has a SLACK of less than an hour. A node with the longer retention may then have
    -- published for up to an hour without renewing the expiry, so assume a publish that was an hour earlier.
    if now + left - published < 17 * 3600000 then
      published = published - 3600000
    end
    redis.pcall('XTRIM', log, 'MINID', string.format('%d', math.max(0, published - left)))
  end

  for suffix, margin in string.gmatch(BESIDE_LOG, '(%S+) (%d+)') do
    local key = string.sub(log, 1, -#'log' - 1) .. suffix
    local has = redis.pcall('PTTL', key)
    if type(has) == 'number' and has > 0 and has < life + margin then
      redis.pcall('PEXPIRE', key, string.format('%d', life + margin))
    end
  end
end
