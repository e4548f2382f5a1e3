-- Writes the list of expiry times.

--#include redisx/lifetime.lua
--#settings LOG_LENGTH KEEP_BESIDE_LOG
--#keys log state expiring?

-- Drops the expiry times of what was trimmed, once for each length of a log that was added.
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

local function noteExpiry(n, entry, ends)
  redis.pcall('ZADD', n.expiring, ends, entry.id)
  redis.pcall('PEXPIRE', n.expiring, longerLife(n.expiring, KEEP_BESIDE_LOG))
  if entry.seq >= LOG_LENGTH then
    pruneExpiring(n)
  end

  if LOG_LENGTH < 10 and n.noBell then -- so that length.lua no longer simply cuts the log
    redis.pcall('HSETNX', n.state, 'trim1', '')
  end
end
