-- Takes the oldest member that suspend.lua has listed. The member stays in the list with a negative score, so that
-- suspend.lua does not list it again if its first reply was lost.
--
-- KEYS  1 the list   2 the user's state, if the request is for one user
-- Returns the member, or '' if there is none.

--#include inbox/clock.lua

local list, state = KEYS[1], KEYS[2]
local found = redis.call('ZRANGEBYSCORE', list, string.format('%d', now), '+inf', 'WITHSCORES', 'LIMIT', 0, 1)
if not found[1] then
  return ''
end

redis.call('ZREM', list, '') -- a full Redis accepts writes only after a deletion
redis.call('ZADD', list, '-' .. found[2], found[1])

if state and redis.call('HEXISTS', state, 'retries1') == 1 and redis.call('HINCRBY', state, 'retries1', -1) < 1 then
  redis.call('HDEL', state, 'retries1', 'retriesEnd1')
  if redis.call('HGET', state, 'undone') == '0' then
    redis.call('HDEL', state, 'undone')
  end
end
return found[1]
