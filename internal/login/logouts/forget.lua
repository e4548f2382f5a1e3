-- Removes the expiring mark of an erasure, unless a logout has replaced it.
--
-- KEYS[1]  user:{id}:logout1
--
-- Returns 1 if it has removed the mark, and otherwise 0.

local key = KEYS[1]

if string.sub(redis.call('GET', key) or '', 1, 1) ~= '+' then
  return 0
end

return redis.call('DEL', key)
