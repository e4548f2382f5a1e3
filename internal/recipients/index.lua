--#settings END_OF_KIND FORK_BYTE FORK_BYTES HEAD_BYTES NUMBER_SHIFT WIDE_BASE

-- Returns the verdict of an index (index.go) for a kind, as a byte. The index follows the first start bytes of
-- the record at key, and head is a beginning of that record with at least two bytes more.
local function lookUp(key, head, start, kind)
  local byte, sub = string.byte, string.sub
  local shift = NUMBER_SHIFT * WIDE_BASE + NUMBER_SHIFT
  local size1, size2 = byte(head, start + 1, start + 2)
  local part, partFrom, from, matched = head, 0, start + 2, 0
  kind = kind .. END_OF_KIND
  while true do
    local size = size1 * WIDE_BASE + size2 - shift
    if from + size > partFrom + #part then -- The paths that branch off follow, so read ahead.
      local last = from + (size > HEAD_BYTES and size or HEAD_BYTES) - 1
      part, partFrom = redis.call('GETRANGE', key, string.format('%d', from), string.format('%d', last)), from
    end
    local path = sub(part, from - partFrom + 1, from - partFrom + size)
    local length, verdicts, whole = byte(path, 1, 3)
    length, verdicts = length - NUMBER_SHIFT, verdicts - NUMBER_SHIFT
    local forks = 4 + length + verdicts
    -- Bisect for how much of the text the kind has. Lua's < would follow the locale of Redis.
    local low, high = 0, length < #kind - matched and length or #kind - matched
    for at = forks, size - forks < 12 * FORK_BYTES and size or 0, FORK_BYTES do -- a few forks give a good guess
      local before, first = byte(path, at + 1, at + 2)
      if byte(kind, matched + before - NUMBER_SHIFT + 1) == first then
        high = before - NUMBER_SHIFT
        break
      end
    end
    local middle = high
    while low < high do
      if sub(path, 4 + low, 3 + middle) == sub(kind, matched + low + 1, matched + middle) then
        low = middle
      else
        high = middle - 1
      end
      middle = (low + high + (low + high) % 2) / 2
    end
    if low == length then
      return whole
    end
    matched = matched + low + 1
    local fork = string.find(path, string.char(FORK_BYTE, low + NUMBER_SHIFT, byte(kind, matched) or 0), forks, true)
    if not fork then
      return byte(path, 4 + length + (low < verdicts and low or verdicts - 1))
    end
    local from1, from2
    from1, from2, size1, size2 = byte(path, fork + 3, fork + 6)
    from = start + from1 * WIDE_BASE + from2 - shift
  end
end
