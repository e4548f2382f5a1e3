-- Describes a stored email without returning its body. record.go lists the fields of its hash.
--
-- KEYS  1 the email's hash
-- Returns {} if the hash does not exist. Otherwise it returns the size of the field 'v' (the encoded subject and body),
-- and the values of the fields 'm' (details of the request), 'at' (when it was published) and 'owner' (the only
-- recipient). After those come the IDs of the recipients who have personal values for the email, in a field 'f:<user
-- ID>'.

local hash = KEYS[1]
local names = redis.call('HKEYS', hash)
if #names == 0 then
  return {}
end

local fields = redis.call('HMGET', hash, 'v', 'm', 'at', 'owner')
local reply = { tostring(#(fields[1] or '')), fields[2] or '', fields[3] or '', fields[4] or '' }

for _, name in ipairs(names) do
  if string.sub(name, 1, 2) == 'f:' then
    table.insert(reply, string.sub(name, 3))
  end
end
return reply
