-- Part of the publish script. It records when a notification with a ttl expires, so that unread counts can leave it out
-- afterwards. The times are in the user's sorted set expiring, which maps an ID to Unix ms.

--#include redisx/lifetime.lua
--#settings LOG_LENGTH KEEP_BESIDE_LOG
--#keys log state expiring?

-- Removes the expiry times of notifications that have been trimmed from the log. That reads the whole set, so it is
-- done only when the set's size is a multiple of LOG_LENGTH.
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

-- Records that entry, which was just appended for the notification n, expires at the time ends.
local function noteExpiry(n, entry, ends)
  redis.pcall('ZADD', n.expiring, ends, entry.id)
  redis.pcall('PEXPIRE', n.expiring, longerLife(n.expiring, KEEP_BESIDE_LOG))
  if entry.seq >= LOG_LENGTH then
    pruneExpiring(n)
  end

  -- length.lua cuts a very short log without a scan unless the field trim1 exists. Create that field, so that the cut
  -- does not ignore the separate limit for email-only notifications.
  if LOG_LENGTH < 10 and n.noBell then
    redis.pcall('HSETNX', n.state, 'trim1', '')
  end
end
