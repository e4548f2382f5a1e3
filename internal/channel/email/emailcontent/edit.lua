-- Replaces the subject and body (the "version") of a stored email, for one recipient or for all. An edit for all also
-- deletes the versions that were stored for individual recipients. If the email has only one recipient (the field
-- 'owner'), an edit for that recipient counts as an edit for all. record.go lists the fields of the hash.
--
-- KEYS  1 the email's hash
-- ARGV  1 the recipient, or '' for all
--       2 the new version
--       3 the length of the checksum with which a version begins
-- Returns 'missing' if the hash does not exist, 'replaced' if there was a body or a subject before, and otherwise
-- 'added'.

local hash, reader, digestSize = KEYS[1], ARGV[1], tonumber(ARGV[3])
if redis.call('EXISTS', hash) == 0 then
  return 'missing'
end

local forAll = reader == '' or redis.call('HGET', hash, 'owner') == reader
local field = forAll and 'v' or 'v:' .. reader
local old = redis.call('HGET', hash, field) or redis.call('HGET', hash, 'v')
local replaced = #old
redis.call('HSET', hash, field, ARGV[2])

if forAll then
  redis.call('HSETNX', hash, 'p', string.sub(old, 1, digestSize))
end

for _, name in ipairs(forAll and redis.call('HKEYS', hash) or {}) do
  if string.sub(name, 1, 2) == 'v:' then
    replaced = replaced > 0 and replaced or #redis.call('HGET', hash, name)
    redis.call('HDEL', hash, name)
  end
end
return replaced > 0 and 'replaced' or 'added'
