-- The index finds a user's items without a scan. It is missing from KEYS while the slot migrates.
--
-- A script without the index, and every script of release 0.4.0, changes only the items. Either change shows:
--
--   adding an item     gives the items a life of LIFE, while with the index they live longer
--   replacing an item  leaves the entry of an item that no longer exists, under the same user

--#settings LIFE RANKS

local items, index = KEYS[1], KEYS[2]

-- Returns the index's entry for a member, or the beginning of all entries for a user.
local function entryOf(member)
  local user, rest = string.match(member, '^(%S*)(.*)$')
  return string.sub(redis.sha1hex(user), 1, 16) .. rest
end

-- Returns the member and the score of the oldest item that a member's user has before it, or nil. With onlyWaiting, it
-- passes over claimed and postponed items.
local function earlierItem(member, onlyWaiting)
  local user = string.match(member, '^%S*')
  local head = entryOf(user)
  local entries = index and redis.call('ZRANGE', index, '[' .. head, '(' .. entryOf(member), 'BYLEX', 'LIMIT', 0, 64)
  for _, entry in ipairs(entries or {}) do
    local earlier = user .. string.sub(entry, #head + 1)
    local score = redis.call('ZSCORE', items, earlier)
    if score and (not onlyWaiting or tonumber(score) < RANKS) then
      return earlier, score
    end
  end
end

-- Reports whether the index knows every user who has items.
local function complete()
  return index and redis.call('PTTL', items) > LIFE and redis.call('ZCARD', index) >= redis.call('ZCARD', items)
end
