-- Functions that tell which of a user's notifications were imported. The field `imported` of the user's state lists the
-- ranges of imported IDs, oldest first, each as '<from>-<upTo>;'. If a notification is published between two imports,
-- the second import starts a new range.

local function importedRanges(box)
  box.imported = box.imported or redis.call('HGET', box.state, 'imported') or ''
  return string.gmatch(box.imported, '(%d+)%-(%d+);')
end

local function isImported(box, id)
  for from, upTo in importedRanges(box) do
    if from + 0 <= id and id <= upTo + 0 then
      return true
    end
  end
  return false
end
