-- Applies a user's stored preferences to a notification. record is as in record.go, or false. Its row in rows
-- begins at row (Rows in script.go), and now is in Unix ms. Returns whether the user does not want it, and
-- otherwise whether it falls into quiet hours. Choice.Mark does the same in Go.
local function obey(record, rows, row, now)
  --#settings LOCKED OPT_IN URGENT EXACT_LENGTH CYCLE
  local byte = string.byte
  local traits, length = byte(rows, row, row + 1)
  local policy = traits % URGENT
  local unwanted = policy == OPT_IN
  if not record then
    return unwanted
  end
  local lengths, span1, span2, from1, from2, day1, day2, periods = byte(record, 2, 9)
  local period = 10 + lengths
  for i = 10, policy == LOCKED and 0 or period - 1 do
    local n, ending = byte(record, i), '\2'
    if n == EXACT_LENGTH + length and length > 0 then
      n, ending = length, '\3'
    end
    if n <= length and (n <= EXACT_LENGTH or ending == '\3') then
      local _, last = string.find(record, '\1' .. string.sub(rows, row + 2, row + 1 + n) .. ending, period + 4 * periods, true)
      if last then
        unwanted = byte(record, last + 1) == 45 -- '-'
        break
      end
    end
  end
  if unwanted or periods == 0 or traits >= URGENT then
    return unwanted
  end
  local minute = ((now - now % 60000) / 60000 - (day1 * 256 + day2) * 1440) % CYCLE
  for i = period, period + 4 * periods - 4, 4 do
    local end1, end2, end3, quarters = byte(record, i, i + 3)
    if minute < (end1 * 256 + end2) * 256 + end3 then
      return false, (minute + (quarters - 128) * 15 - from1 * 256 - from2) % 1440 < span1 * 256 + span2
    end
  end
end
