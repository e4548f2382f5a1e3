-- Remembers the result of `counts` (inbox.lua) for readnewest.lua, which then needs neither the log's entries nor the
-- code that counts them. The field `counts1` of the user's state has five numbers:
--
--   stamp    grows with every change, every move of a position, and every entry that leaves the log
--   balance  grows when a later notification has expired, and a script has marked it as gone
--   ends     when the first of the present notifications expires or reaches the end of the retention, in Unix ms
--   done     the number of notifications that were ever stored, minus the unread ones
--   passed   the same, minus the unseen ones
--
-- So a publish need not update the field. No other script needs to either, in this release or an older one: if it
-- changes a count, one of the first three numbers shows that the others are out of date.

--#settings SHOWN

-- Stores the numbers of unread and of unseen notifications, if the inbox was tidied and shows any.
local function storeCounts(box, unread, unseen)
  if box.first then
    local stamp = box.changed + box.read + box.seen + box.seq - box.length + SHOWN
    local balance = box.lists[1].size - box.lists[2].size
    local text = string.format('%d %d %d %d %d', stamp, balance, now + timeLeft(box), box.seq - unread, box.seq - unseen)
    redis.pcall('HSET', box.state, 'counts1', text)
  end
end
