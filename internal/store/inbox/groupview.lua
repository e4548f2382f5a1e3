-- Defines viewGroup, which reads a group together with the events that it holds.

--#include describe.lua earlier.lua plans.lua
--#settings GROUP

-- Returns {} if the inbox has no such item. Otherwise it returns these values, which ParseGroup in group.go reads:
--
--   1. The group's members of the sorts GROUP and PLANS that ParseGroup needs, one on each line.
--   2. The user's read position, the seen position, the horizon (the lowest ID within the retention) and Redis's time,
--      separated by spaces.
--   3. The number of held events before the last one, and then each such event's member of the sort EARLIER
--      (earlier.lua), or '' if that member is missing.
--   4. The values that `describe` (describe.lua) returns for the item.
local function viewGroup(op, item)
  local described = describe(op, item)
  if not described[1] then
    return {}
  end

  local box, lines, events = openInbox(op), {}, {}
  for _, member in ipairs(redis.call('ZRANGEBYSCORE', op.changes, span(GROUP, item, item))) do
    if string.find(member, '^[fut]') then
      lines[#lines + 1] = member
    elseif string.match(member, '^h(%d+)') == digits(item) then
      lines[#lines + 1], events = member, eventsIn(member)
    elseif string.find(member, '^o') then
      lines[#lines + 1] = member .. '\n' .. table.concat(plansOf(op, string.sub(member, 2) + 0), '\n')
    end
  end

  local positions = { digits(box.read), digits(box.seen), digits(box.horizon), digits(now) }
  local reply = { table.concat(lines, '\n'), table.concat(positions, ' '), digits(math.max(0, #events - 1)) }
  for i = 1, #events - 1 do
    reply[#reply + 1] = earlierMember(box, idIn(events[i]) + 0) or ''
  end
  for _, value in ipairs(described) do
    reply[#reply + 1] = value
  end
  return reply
end
