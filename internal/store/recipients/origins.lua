-- The records of a user's unsubscribes, in KEYS[3]. From ARGV[first] on, each edit has three arguments: the field,
-- the record that must be there ('' for none, '*' for any), and the new record ('' for none).
-- A key of another type counts as empty, and so its unsubscribes as unknown.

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

-- Call it after another write, so that a full Redis accepts it.
local function editOrigins(first)
  for i = first, #ARGV, 3 do
    if ARGV[i + 2] == '' then
      redis.pcall('HDEL', KEYS[3], ARGV[i])
    else
      redis.pcall('HSET', KEYS[3], ARGV[i], ARGV[i + 2])
    end
  end
end
