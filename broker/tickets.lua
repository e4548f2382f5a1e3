-- Publishes the notifications whose ticket still exists, and removes it (Ticket in ticket.go). A row's ticket is
-- the field name of the hash guard.
--
-- Returns what each.lua does. A row without a ticket has the line LEFT_OUT.

--#include each.lua
--#settings LEFT_OUT
--#keys guard
--#fields name

return publishEach(function(n)
  if redis.call('HEXISTS', n.guard, n.name) == 0 then
    return LEFT_OUT
  end
  local result, online = announce(n, store(n))
  redis.call('HDEL', n.guard, n.name) -- last, so that a rejected append keeps the ticket
  return result .. ' ' .. online
end)
