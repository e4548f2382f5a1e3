-- Removes the expired lines from the beginning of a user's journal. The journal is a Redis list, oldest line first, of
-- what has happened to the user's notifications (journal.go).
--
-- KEYS  1 the journal
-- ARGV  1 how long a line is kept, ms   2 the maximum length of a journal, which limits the search
--       3 optional: a time in Unix ms. Lines from before that time are removed even if they have not expired.
-- Returns the number of lines removed.
local journal = KEYS[1]
local horizon = math.max(redis.call('TIME')[1] * 1000 - ARGV[1], (ARGV[3] or 0) + 0)

-- Returns the number of old lines before the first line that is recent or has an unknown format. A binary search would
-- be wrong here, because a line that was written while a clock was behind looks old, and can follow recent lines.
local function countOld()
  -- Begin with a page of one line, because most journals have no old line.
  local old, page = 0, 1
  while old < ARGV[2] + 0 do
    local lines = redis.pcall('LRANGE', journal, old, old + page - 1)
    for i = 1, page do
      local at = lines[i] and string.match(lines[i], '^1\t(%d+)')
      if not at or at + 0 >= horizon then
        return old
      end
      old = old + 1
    end
    page = math.min(4 * page, 256)
  end
  return old
end

local old = countOld()
if old > 0 then
  redis.call('LTRIM', journal, old, -1)
end
return old
