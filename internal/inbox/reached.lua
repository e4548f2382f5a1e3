-- Records the outcomes of the messages, such as emails and pushes, that were sent about a notification. The records are
-- members of the user's sorted set `changes` (inbox.lua). If the notification is gone, nothing is recorded.
--
--   id          The notification's ID.
--   deliveries  One line for each message, with three values separated by spaces: `yieldsFrom` (see the function
--               `overtaken`), the message's receiver (Delivery.receiver in delivery.go) and the record of the outcome.
--
-- A line may have two more values, each after a tab: a shorter form of the record, and the mail server's status and
-- host, which the shorter form leaves out. To save memory, consecutive records share one copy of the status and host.
-- That copy is a separate member of `changes`, and is called a run (runs.go).
--
-- A record replaces the stored one for the same receiver, unless `overtaken` says that the stored one must stay.
-- Returns {}.

--#include changeset.lua deadline.lua
--#settings REACHED RUN WIDTH LIFETIME
--#fields id:number deliveries

-- `box` is built by hand, because openInbox would read the user's state, which this script does not need.
local box = { log = op.log, changes = op.changes, horizon = now - LIFETIME + 1 }

-- Adds `member` to the sorted set `changes`. Its score combines `sort`, which is the type of the record, with `id`.
-- Unlike `put` in changeset.lua, this function does not renew the set's expiry. The script does that once, at its end.
local function add(sort, id, member)
  redis.call('ZADD', box.changes, digits(sort * WIDTH + id), member)
end

-- Returns the outcome and the time of a record.
local function parse(record)
  return string.match(record, '"outcome":"([%w_]+)"'), tonumber(string.match(record, '"at":(%d+)') or '0')
end

-- Reports whether the record `stored` must be kept instead of the new one, `record`. `yieldsFrom` is 0 or a time in
-- Unix ms. If it is a time, `stored` is kept if it dates from that time or later and its outcome is final.
local function overtaken(record, yieldsFrom, stored)
  local outcome, at = parse(record)
  local storedOutcome, storedAt = parse(stored)
  if yieldsFrom > 0 then
    return storedOutcome ~= 'waiting' and storedOutcome ~= 'quiet' and storedAt >= yieldsFrom
  end

  -- A bounce can be recorded before Herald records that the mail server accepted the message. The bounce must stay.
  return outcome == 'sent' and storedOutcome == 'refused' and storedAt > at
end

-- Extends or creates a run for `receiver`, so that the run covers the notification `id`. `shared` has the status and
-- the host that the run must store. Returns false if a run with a different status or host already covers `id`.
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

-- By default, Redis stores a sorted set compactly if it has at most PACKED_MEMBERS members, and none of them is longer
-- than PACKED_BYTES.
local PACKED_BYTES, PACKED_MEMBERS = 64, 128

-- One long member, such as the record of a waiting email, makes Redis give up a sorted set's compact encoding for good.
-- Storing the set again restores that encoding if the set now fits it.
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
    -- Either the ZREM above or forgetTrimmed runs before the first ZADD. That matters in a full Redis, which accepts
    -- ZADD only after the script has run a deleting command.
    if not replaced then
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
