-- Notes that a name has live data in a workspace.
--
-- KEYS  the name's mark
-- ARGV  1 the Unix second in which that data expires
-- Reply the mark's footprints before and after
--#include common.lua

local key, expiry = KEYS[1], tonumber(ARGV[1])
local size = #key + 100

local left = redis.call('PTTL', key)
local oldExpiry = left < 0 and 0 or math.floor((now + left + 500) / 1000)

if oldExpiry >= expiry or expiry * 1000 <= now then
  return {0, 0, 0, 0}
end

redis.call('SET', key, '1', 'PX', int(expiry * 1000 - now))

return {oldExpiry, left < 0 and 0 or size, expiry, size}
