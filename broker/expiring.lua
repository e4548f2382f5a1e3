-- Keeps the list of expiry times small.

--#settings LOG_LENGTH
--#keys log expiring?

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
