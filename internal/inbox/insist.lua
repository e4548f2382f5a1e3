-- Writes to a hash, even if Redis is full: after a deletion, even one that removes nothing, it accepts all
-- further writes of a run. Marks and acks are small, and bounded by what the log already has.
local function insist(command, hash, ...)
  local reply = redis.pcall(command, hash, ...)
  if type(reply) == 'number' then
    return reply
  end
  redis.call('HDEL', hash, '')
  return redis.call(command, hash, ...)
end
