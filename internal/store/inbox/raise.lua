-- Defines applyRaise, which applies a longer retention to a user whose keys got their expiry under a shorter one.
--
-- The keys with a notification's marks and edits can expire as soon as about an hour after the notification does, but
-- expired notifications are only trimmed from the log now and then, such as by a publish or a sweep. So the log can
-- still contain expired notifications whose marks and edits are gone. applyRaise trims the notifications that are past
-- the old retention, so that the longer retention does not bring them back.

--#include clock.lua entry.lua
--#settings BESIDE_LOG STORED_TS

-- Trims the log, and extends the lifetimes of the user's keys that BESIDE_LOG lists. The caller must give the log
-- itself the lifetime `life`, in ms. `last` is the user's newest ID from before the retention was raised, and `left` is
-- the log's PTTL under the old retention. Most callers cannot declare the other keys, which works because those keys
-- are in the log's Cluster slot.
local function applyRaise(log, last, left, life)
  -- The log expires one old retention plus at most SLACK (lifetimes.go) after its last publish, so the time of that
  -- publish reveals roughly what the old retention was. Use the frame's `ts`, because an ID is later than its publish
  -- if the clock had stepped back.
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
