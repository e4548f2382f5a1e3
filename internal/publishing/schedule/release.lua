-- Releases a node's claim on a shard.
--
-- KEYS  1 the shard's lease   2, 3 its due zsets (lane.go)
-- ARGV  1 node   2 ids to remove, separated by spaces
-- Returns 1; 0 if it had no claim.

--#include remove.lua

remove(ARGV[2])
if redis.call('GET', KEYS[1]) ~= ARGV[1] then
  return 0
end
return redis.call('DEL', KEYS[1])
