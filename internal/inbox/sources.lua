-- Keeps the numbers of a user's unread notifications by source, which is a workspace and a kind. The field
-- SOURCES_FIELD of the user's state has a stamp, and then the text that openInbox puts into box.sources:
--
--   <upTo>\n                        the numbers cover the notifications up to this ID
--   <workspace>\t<kind>\t<number>\n  for each source whose number is not 0
--
-- A number may be too high, but is never too low. So all are exact if their sum is the unread count, and counts.lua
-- uses them only then. So a change that lowers a count may leave the numbers alone, at the price of a recount.
--
-- The stamp has the state's field `changed`, and the retention. A script that sets `changed` without storeChange
-- thereby makes the field invalid. Older releases do that, and so do rare changes such as an import.

--#include clock.lua digits.lua entry.lua frame.lua
--#settings SHOWN RELABELED WIDTH

-- Adds 1 or -1 to the number of an entry's source.
local function countEntry(box, entry, change)
  local fields = fieldsOf(entry[2][FRAME])
  local kind = fields.kind or ''
  if fields.group and box.changed >= fields.id then
    local score = digits(RELABELED * WIDTH + fields.id)
    local relabeled = redis.call('ZRANGEBYSCORE', box.changes, score, score)[1]
    kind = relabeled and string.match(relabeled, ' (.*)') or kind
  end

  local text = box.sources
  local name = (fields.workspace or '') .. '\t' .. kind .. '\t'
  local before, number, after = #text, 0, #text + 1
  local from, upTo = string.find(text, '\n' .. name, 1, true)
  if from then
    local ending = string.find(text, '\n', upTo, true)
    before, number, after = from, string.sub(text, upTo + 1, ending - 1) + 0, ending + 1
  end

  local line = number + change > 0 and name .. digits(number + change) .. '\n' or ''
  box.sources = string.sub(text, 1, before) .. line .. string.sub(text, after)
end

-- Lowers the number of a notification's source. The notification must have been unread until now. Its entry is
-- optional.
local function uncount(box, id, entry)
  if id > now - SHOWN and id <= string.match(box.sources, '^%d+') + 0 then
    entry = entry or redis.call('XRANGE', box.log, digits(id), digits(id))[1]
    pcall(countEntry, box, entry, -1) -- after an error, the number is only too high
  end
end
