-- Counts the entries that a lower retention or length limit would remove from the start of a user's log, and adds up
-- their sizes. A long log takes several calls.
--
-- KEYS  1 the log
-- ARGV  1 the newest ID that the retention would remove   2 the length limit
--       3 where to continue, or '-' in the first call   4 how many entries the earlier calls have counted
-- Returns {the number of entries that this call has counted, their size in bytes, the log's length, the first ID that
-- this call has read or 0, where to continue or '' if the measurement is complete}.

-- A call reads no further batch of entries once it has counted at least this many.
local MOST = 512

local length = redis.pcall('XLEN', KEYS[1])
if type(length) ~= 'number' then
  -- The key is not a stream, so it is not a log. It may belong to another program.
  return { 0, 0, 0, 0, '' }
end

local upTo, excess = ARGV[1] + 0, length - ARGV[2] - ARGV[4]
local count, bytes, oldest, from = 0, 0, nil, ARGV[3]
while count < MOST do
  local entries = redis.call('XRANGE', KEYS[1], from, '+', 'COUNT', count == 0 and 1 or 16)
  for _, entry in ipairs(entries) do
    local id = string.match(entry[1], '^%d+') + 0
    oldest = oldest or id
    if id > upTo and count >= excess then
      return { count, bytes, length, oldest, '' }
    end
    count, bytes, from = count + 1, bytes + #entry[2][2], '(' .. entry[1]
  end
  if #entries == 0 then
    return { count, bytes, length, oldest or 0, '' }
  end
end
return { count, bytes, length, oldest, from }
