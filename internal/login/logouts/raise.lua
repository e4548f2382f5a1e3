-- Stores a time in a key that never expires, unless a later one is stored already.
--
-- KEYS[1]  logout2:{<slot tag>}:<hash>, or logouts2:copied
-- ARGV[1]  the time, in Unix seconds
--
-- Returns the time that is now stored.

local key, time = KEYS[1], ARGV[1]

local stored = redis.call('GET', key)
if (tonumber(stored) or 0) >= tonumber(time) then
  return stored or time
end

-- A full Redis accepts a deletion, and then all further writes of the script.
redis.call('DEL', key)
redis.call('SET', key, time)

return time
