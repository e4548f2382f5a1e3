-- Part of the publish script. It records the expiry time of a notification that has a `ttl`, so that the notification
-- can be left out of unread counts once it has expired. The times are in the user's sorted set `expiring`, which maps
-- an ID to Unix ms. An email-only notification (`noBell`) gets the time 1, so it counts as expired from the start.

--#settings LOG_LENGTH KEEP_LOG KEEP_BESIDE_LOG
--#keys log state expiring?

-- Removes the expiry times of notifications that have been trimmed from the log, the Redis stream of the user's
-- notifications. This requires reading the whole set `expiring`, so the function does it only when the set's size is a
-- multiple of LOG_LENGTH.
local function pruneExpiring(n)
  local count = redis.pcall('ZCARD', n.expiring)
  if type(count) ~= 'number' or count % LOG_LENGTH ~= 0 then
    return
  end
  local first = redis.pcall('XRANGE', n.log, '-', '+', 'COUNT', '1')[1]
  for _, old in ipairs(first and redis.pcall('ZRANGE', n.expiring, '0', '-1') or {}) do
    if tonumber(old) < tonumber(string.match(first[1], '%d+')) then
      redis.pcall('ZREM', n.expiring, old)
    end
  end
end

-- Records when a notification expires. `n` is the notification's row of arguments (start.lua), `entry` is the log entry
-- that was just appended for it (append.lua), and `ends` is the expiry time in Unix ms.
local function noteExpiry(n, entry, ends)
  redis.pcall('ZADD', n.expiring, ends, entry.id)

  -- The key gets an hour more than the log, and needs no renewal until half of that hour is used up.
  local left = redis.pcall('PTTL', n.expiring)
  if type(left) ~= 'number' or left < KEEP_LOG + 1800000 then
    redis.pcall('PEXPIRE', n.expiring, KEEP_BESIDE_LOG)
  end
  if entry.seq >= LOG_LENGTH then
    pruneExpiring(n)
  end

  -- If LOG_LENGTH is below 10, length.lua normally lets XADD cut off the log's oldest entries. That would ignore the
  -- separate limit for email-only notifications. Creating the field `trim1` in the user's hash `state` turns that
  -- shortcut off.
  if LOG_LENGTH < 10 and n.noBell then
    redis.pcall('HSETNX', n.state, 'trim1', '')
  end
end
