-- Removes members from a sorted set. It keeps a member whose score is above ARGV[1], because a writer has raised that
-- score since the caller read the set.
--
-- KEYS  1 the sorted set
-- ARGV  1 the highest score to remove   2… the members
-- Returns 1.

for i = 2, #ARGV do
  local score = redis.call('ZSCORE', KEYS[1], ARGV[i])
  if score and score + 0 <= ARGV[1] + 0 then
    redis.call('ZREM', KEYS[1], ARGV[i])
  end
end
return 1
