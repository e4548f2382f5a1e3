-- Returns the resources with one name in a user's index, in any workspace or without one.
--
-- KEYS  the user's index
-- ARGV  1 the name's resource without a workspace, with which all of these resources end
--#include common.lua

local ending, found = ARGV[1], {}

for _, resource in ipairs(redis.call('ZRANGEBYSCORE', KEYS[1], int(now), '+inf')) do
  if string.sub(resource, -#ending) == ending then
    found[#found + 1] = resource
  end
end

return found
