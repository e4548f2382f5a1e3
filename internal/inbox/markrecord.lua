-- Encodes a record of the string of marks (flags.lua).

-- Returns a number as three bytes.
local function bytesOf(n)
  if n == 0 then
    return '\0\0\0'
  end
  local low, rest = n % 256, n % 65536
  return string.char((n - rest) / 65536, (rest - low) / 256, low)
end

-- Returns the record of a mark that was changed at a time. Its last two bytes say how long after the
-- publish that was; an id is about the time of its publish. They are exact below 2,048 ms, and above it
-- rounded up by at most a thousandth: a client may hear of a change again, but misses none.
local function recordOf(id, sort, time)
  local age, halvings = time > id and time - id or 0, 0
  while age >= 2048 do
    age, halvings = (age + age % 2) / 2, halvings + 1
  end
  local low = id % 2097152 * 8 + sort -- 3 bytes, as the rest
  local high = (id - id % 2097152) / 2097152
  return bytesOf(high) .. bytesOf(low) .. string.char(8 * halvings + (age - age % 256) / 256, age % 256)
end
