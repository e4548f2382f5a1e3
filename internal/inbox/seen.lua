-- Moves the seen positions of several users to upTo, but never back, nor past the newest id. See changeeach.lua.

--#include changeeach.lua tidy.lua insist.lua
--#fields upTo:number

return changeEach(function(box, op)
  local upTo = math.min(op.upTo, box.last)
  local moved = upTo > box.seen
  tidy(box)
  if moved then
    box.seen = upTo
    insist('HSET', box.state, 'seen', digits(upTo), 'seenAt', digits(now))
  end
  local unread, unseen = counts(box)
  if moved then
    tell(box, '{"type":"seen","upTo":' .. digits(upTo) .. tail(box.last, unread, unseen))
  end
  return moved, unread, unseen
end)
