-- Remembers that a removal without a workspace has found its target.
--
-- KEYS  the removal's mark
-- ARGV  1 '1' if this request has found the target; 2 how long the mark lasts, in ms
-- Reply 1 if this request or an earlier one has found the target, else 0

local key, found, life = KEYS[1], ARGV[1], ARGV[2]

if found == '1' then
  redis.call('DEL', key) -- a deletion comes first, for a full Redis
  redis.call('SET', key, '1', 'PX', life)
end

return redis.call('EXISTS', key)
