-- Replaces the version of one reader, or those of all (record.go).
--
-- KEYS  the hash
-- ARGV  1 the reader, or '' for all
--       2 the new version
-- Returns 'missing' without a hash, 'replaced' if there was a body or a subject, and otherwise 'added'.

local hash, reader = KEYS[1], ARGV[1]
if redis.call('EXISTS', hash) == 0 then
  return 'missing'
end

local forAll = reader == '' or redis.call('HGET', hash, 'owner') == reader
local field = forAll and 'v' or 'v:' .. reader
local replaced = #(redis.call('HGET', hash, field) or redis.call('HGET', hash, 'v'))
redis.call('HSET', hash, field, ARGV[2])

for _, name in ipairs(forAll and redis.call('HKEYS', hash) or {}) do
  if string.sub(name, 1, 2) == 'v:' then
    replaced = replaced > 0 and replaced or #redis.call('HGET', hash, name)
    redis.call('HDEL', hash, name)
  end
end
return replaced > 0 and 'replaced' or 'added'
