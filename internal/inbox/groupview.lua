-- Defines viewGroup, which reads a group together with the events that it still stores. A group is a series of
-- notifications ("events") that the inbox shows as one item.
--
-- A group's records are members of the user's sorted set `changes`. Each record has a type ("sort"), such as GROUP,
-- PLANS or EARLIER, which inbox.lua describes.

--#include describe.lua earlier.lua plans.lua
--#settings GROUP

-- Reads the group whose inbox item has the ID `item`. Returns {} if the inbox has no such item. Otherwise it returns
-- these values, which ParseGroup in group.go reads:
--
--   1. The group's records of the types GROUP and PLANS, one on each line. Those that ParseGroup does not need are
--      left out. The traces (traces.lua) are included only if `op.withTraces` is set.
--   2. Four numbers, separated by spaces: the ID up to which the user has read the inbox, the ID up to which the user
--      has seen it, the lowest ID within the retention, and Redis's time.
--   3. The number of stored events, not counting the last one. For each of these events, one more value follows: its
--      record of the type EARLIER (earlier.lua), or '' if that record is missing.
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
      lines[#lines + 1] = member
      for _, plan in ipairs(plansOf(op, string.sub(member, 2) + 0)) do
        lines[#lines + 1] = (op.withTraces or string.sub(plan, 1, 2) ~= '1f') and plan or nil
      end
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
