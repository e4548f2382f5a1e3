--#include start.lua

-- Records a copy (Copy in ticket.go) that was just stored or skipped. last is the id before it, if it
-- was stored.
local function noteCopy(copies, name, outcome, number, last)
  --#settings COPIES_LIFE SLACK LOG_LENGTH
  -- It is trimmed as often as the log. After these writes a full Redis also accepts a skip.
  if not last or last ~= '0' and last - last % SLACK ~= now - now % SLACK then
    redis.pcall('ZREMRANGEBYSCORE', copies, '-inf', string.format('%d', now - COPIES_LIFE))
    redis.pcall('ZREMRANGEBYRANK', copies, '0', string.format('%d', -LOG_LENGTH - 10000))
  end
  redis.call('ZADD', copies, last and outcome or string.format('%.3f', now + number / 8), name)
  redis.pcall('PEXPIRE', copies, COPIES_LIFE)
end
