-- The part of update.lua that extends a resource's list.
--
-- An entry of the list is one request, in the form of its announcement with the epoch 0. The list counts only while the
-- update key has no message, so a plain update or a deletion ends it even if its node knows nothing about lists.
--#settings LIST_BYTES ENTRY_BYTES

local ID_LIFE_MS = 60000 -- how long IDs last at least
local LAST_ID = '999'

-- Returns another key of a row's resource, which is in the same hash slot. Passing these keys would slow plain updates.
local function keyOf(row, name)
  return string.sub(row.update, 1, -#'update' - 1) .. name
end

local function costOf(entry)
  local _, offset = string.find(entry, '^. 0 %d+ %d+ ')
  return #entry - offset + ENTRY_BYTES
end

-- The ledger counts a list as `base`, and a quarter more than the cost of its entries. These two functions convert.
local function sizeOfList(base, total)
  return base + math.ceil(total * 5 / 4)
end

local function totalOfList(base, size)
  return math.floor((size - base) * 4 / 5)
end

-- Adds a row's entry to a list whose entries cost `total`, which is 0 for a new list. `first` is the entry of a plain
-- update that begins the list, or nil. Returns the new total.
local function append(row, entry, first, total, life)
  local listKey, idsKey = keyOf(row, 'list'), keyOf(row, 'ids')
  local added, count = costOf(entry), 1
  if first then
    redis.call('RPUSH', listKey, first)
    added, count = added + costOf(first), 2
  end

  local length = redis.call('RPUSH', listKey, entry) -- RPUSH is the first write, so that a full Redis rejects the script
  if length == count then -- Redis may have evicted the list
    total = 0
  elseif total == 0 then -- an older node has left a list behind
    redis.call('LTRIM', listKey, -count, -1)
  end

  total = total + added
  while total > LIST_BYTES do
    local oldest = redis.call('LPOP', listKey)
    total = oldest and total - costOf(oldest) or 0
  end
  redis.call('PEXPIRE', listKey, life)

  if row.id then
    redis.call('LPUSH', idsKey, row.id)
    redis.call('LTRIM', idsKey, '0', LAST_ID)
  end
  redis.call('PEXPIRE', idsKey, life + 0 < ID_LIFE_MS and ID_LIFE_MS or life)

  return total
end
