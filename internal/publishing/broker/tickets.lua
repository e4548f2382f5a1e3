-- Publishes the notifications whose ticket still exists, and removes it (Ticket in ticket.go). A row's ticket is
-- the field name of the hash guard. With editable it is a scheduled entry, whose message may have changed since Go
-- read it.
--
-- Returns what each.lua does. A row without a ticket has the line LEFT_OUT.

--#include each.lua
--#settings LEFT_OUT THINGS
--#keys guard
--#fields name
--#fields editable:bool? if THINGS

return publishEach(function(n)
  if redis.call('HEXISTS', n.guard, n.name) == 0 then
    return LEFT_OUT
  end
  if THINGS and n.editable then
    local entry = redis.call('HGET', n.guard, n.name)
    local _, beforeMessage = string.find(n.tail, ',"message":', 1, true)
    n.tail = string.sub(n.tail, 1, beforeMessage) .. string.sub(entry, string.find(entry, '\n', 1, true) + 1) .. '}'
  end
  local result, online = announce(n, store(n))
  redis.call('HDEL', n.guard, n.name) -- last, so that a rejected append keeps the ticket
  return result .. ' ' .. online
end)
