-- Reports an unread count that is below the badge on the user's phones (BadgeField in keys.go).

--#settings BELOW_BADGE

-- Returns the values of a reply, in that case with BELOW_BADGE in front. It does not ask whether this run has
-- lowered the count, so a retry after a lost reply reports it too.
local function withBadge(box, unread, values)
  if box.badge and unread < (string.match(box.badge, '^%d+') or 0) + 0 then
    table.insert(values, 1, BELOW_BADGE)
  end
  return values
end
