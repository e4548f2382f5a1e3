-- Records what became of messages that were sent as a notification's fallback.
--
-- Each line of deliveries has Delivery.YieldsFrom, a receiver and what became of the message, with spaces between
-- them. It replaces what was recorded for that receiver, unless it was overtaken. A line may go on with a tab, a
-- shorter record, a tab and what that leaves to its run (runs.go). Returns {}.

--#include changeset.lua deadline.lua
--#settings REACHED RUN WIDTH LIFETIME
--#fields id:number deliveries

-- Unlike openInbox, this does not read the user's state.
local box = { log = op.log, changes = op.changes, horizon = now - LIFETIME + 1 }

-- Is put without keepChanges, which is needed only once.
local function add(sort, id, member)
  redis.call('ZADD', box.changes, digits(sort * WIDTH + id), member)
end

-- Returns the outcome and the time of a record.
local function parse(record)
  return string.match(record, '"outcome":"([%w_]+)"'), tonumber(string.match(record, '"at":(%d+)') or '0')
end

local function overtaken(record, yieldsFrom, stored)
  local outcome, at = parse(record)
  local storedOutcome, storedAt = parse(stored)
  if yieldsFrom > 0 then
    return storedOutcome ~= 'waiting' and storedOutcome ~= 'quiet' and storedAt >= yieldsFrom
  end

  -- A bounce can be recorded before the mail server's acceptance of the same message.
  return outcome == 'sent' and storedOutcome == 'refused' and storedAt > at
end

-- Makes a run of the receiver cover the id, and returns false if one with other values does already.
local function joinRun(id, receiver, shared)
  local from, upTo = span(RUN, 0)
  local runs = redis.call('ZRANGEBYSCORE', box.changes, from, upTo, 'WITHSCORES')
  local previous
  for i = 1, #runs, 2 do
    local whose, values = string.match(runs[i], '^d%d+(%S+) (.*)$')
    if whose == receiver then
      if runs[i + 1] - RUN * WIDTH >= id then
        return values == shared
      end
      previous = values == shared and runs[i]
    end
  end

  if runs[1] and not previous then
    forgetTrimmed(box, RUN)
  end
  add(RUN, id, previous or 'd' .. digits(id) .. receiver .. ' ' .. shared)
  return true
end

-- Redis's defaults for a packed zset.
local PACKED_BYTES, PACKED_MEMBERS = 64, 128

-- One long member, such as that of a waiting e-mail, unpacks a zset for good. Storing it again packs it if it can be.
local function repack()
  if redis.call('ZCARD', box.changes) <= PACKED_MEMBERS then
    redis.pcall('ZUNIONSTORE', box.changes, '1', box.changes)
  end
end

local id = op.id
if entryOf(box, id) then
  local recorded = redis.call('ZRANGEBYSCORE', box.changes, span(REACHED, id, id))
  local shortened = false
  for yieldsFrom, receiver, forms in string.gmatch(op.deliveries, '(%d+) (%S+) ([^\n]+)') do
    local head = 's' .. digits(id) .. ' ' .. receiver .. ' '
    local outcome = string.match(forms, '^[^\t]+')
    local short, shared = string.match(forms, '\t([^\t]+)\t(.+)$')
    local replaced
    for _, member in ipairs(recorded) do
      if string.sub(member, 1, #head) == head then
        redis.call('ZREM', box.changes, member)
        replaced = member
        if overtaken(outcome, tonumber(yieldsFrom), member) then
          outcome, short = string.sub(member, #head + 1), nil
        end
      end
    end
    if not replaced then -- so a deletion always comes first, after which a full Redis accepts ZADD
      forgetTrimmed(box, REACHED)
    end

    if short and joinRun(id, receiver, shared) then
      outcome = short
    end
    add(REACHED, id, head .. outcome)
    shortened = shortened or (replaced and #replaced > PACKED_BYTES and #head + #outcome <= PACKED_BYTES)
  end

  if shortened then
    repack()
  end
  keepChanges(box)
end
return {}
