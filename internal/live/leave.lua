-- Shortens the leases of users who have stopped viewing on one node. Any other node that has them renews their leases when
-- it hears of that. It works in a full Redis.
--
-- ARGV  3 for how many more ms they stay listed
--#include viewers.lua

local ids = usersFrom(4)

unlockViewers()

if redis.call('ZADD', leasesKey, 'XX', 'LT', 'CH', unpack(scored(ids, now + ARGV[3]))) > 0 then
  expireViewers()
  announce('v 0 0 0 ')
end

return 0
