-- Moves the notifications with these IDs from one digest window to another. `members` is the sorted set that says which
-- notification is in which window (digests.go). `from` and `to` are '<channel> <window>', and `ids` has the IDs,
-- separated by spaces. Returns whether any of them was in `from`.
--
-- It begins with a deletion, after which a full Redis accepts the calling script's other writes.
local function moveMembers(members, from, to, ids)
  local moved = false
  redis.call('ZREM', members, '')

  for id in string.gmatch(ids, '%d+') do
    for _, member in ipairs(redis.call('ZRANGEBYSCORE', members, id, id)) do
      local window, rest = string.match(member, '^(%S+ %d+)(.*)')
      if window == from then
        redis.call('ZADD', members, id, to .. rest)
        redis.call('ZREM', members, member)
        moved = true
      end
    end
  end
  return moved
end
