-- Returns the line of a copy (Copy in ticket.go) that is not to be published now, and for one that was
-- published before the lifetime of its zset. Returns nothing for a new one.
local function copied(copies, name, condition)
  --#settings REPLAY LEFT_OUT SKIPPED COPIES_LIFE
  local score = redis.call('ZSCORE', copies, name)
  if score then
    local skip = score % 1 * 8
    return string.format('%s 0 %s %d', REPLAY, skip > 0 and SKIPPED or string.format('%d', score + 0), skip), COPIES_LIFE
  elseif condition ~= copies and redis.call('EXISTS', condition) == 0 then
    return LEFT_OUT
  end
end
