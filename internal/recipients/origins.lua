-- Functions that edit the hash in KEYS[3], which has the records of a user's unsubscribes. If that key is not a hash,
-- it counts as empty, and the edits have no effect.
--
-- Both functions read a list of edits from ARGV, beginning at the index `first`. Each edit has three arguments: the
-- hash's field, the record that the caller expects in that field ('' for none, '*' for any), and the new record ('' to
-- delete the field).
--
-- originsUnchanged reports whether all fields have the expected records.

local function originsUnchanged(first)
  for i = first, #ARGV, 3 do
    if ARGV[i + 1] ~= '*' then
      local stored = redis.pcall('HGET', KEYS[3], ARGV[i])
      if (type(stored) == 'string' and stored or '') ~= ARGV[i + 1] then
        return false
      end
    end
  end
  return true
end

-- Applies the edits. Call it after another write, so that a full Redis accepts them.
local function editOrigins(first)
  for i = first, #ARGV, 3 do
    if ARGV[i + 2] == '' then
      redis.pcall('HDEL', KEYS[3], ARGV[i])
    else
      redis.pcall('HSET', KEYS[3], ARGV[i], ARGV[i + 2])
    end
  end
end
