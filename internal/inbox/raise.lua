-- Defines applyRaise, which applies a longer retention to a user whose keys got their expiry under a shorter one.
--
-- Expired notifications are trimmed from the log only now and then, for example by a publish or a sweep. But their
-- marks (such as read or archived) and their edits are in other keys, which can expire about an hour after the
-- notifications do. So the log can still contain expired notifications whose marks and edits are gone. applyRaise trims
-- the notifications that are past the old retention, so that the longer retention does not bring them back.

--#include clock.lua entry.lua
--#settings BESIDE_LOG STORED_TS

-- Trims the log, and extends the lifetimes of the user's keys that BESIDE_LOG lists. `life` is the log's new lifetime
-- in ms, which the caller must set on the log itself. `last` is the user's newest ID, not counting any entries that the
-- calling script has just appended. `left` is the log's PTTL under the old retention.
--
-- Most callers cannot pass the other keys in KEYS. The function can use those keys anyway, because they are in the same
-- Cluster slot as the log.
local function applyRaise(log, last, left, life)
  -- Estimate the old retention from the log's expiry. The time from the log's last publish to its expiry is the old
  -- retention plus a margin of at most SLACK (limits.go).
  --
  -- An ID is normally the time of its publish, but is later than that if the clock had stepped back. The field `ts` of
  -- the newest entry has the real time, so correct `last` by the difference.
  local newest = redis.pcall('XREVRANGE', log, string.format('%d', last), '-', 'COUNT', '1')[1]
  local ts = newest and string.match(newest[2][FRAME], STORED_TS .. '(%d+)')
  if ts then
    local published = last - math.max(0, string.match(newest[1], '%d+') - ts)
    -- A publish renews the expiry only about once per SLACK, which is less than an hour for a retention under 16 hours.
    -- A node that already has the longer retention may have published for up to an hour without renewing the expiry. To
    -- allow for that, assume that the last publish was an hour earlier.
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
