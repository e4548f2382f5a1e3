-- Appends to a user's log. Every kind of publish goes through append.

--#include start.lua

local lastTTL, lastExpires = '0', false -- the notifications of a batch often have the same ttl

-- Appends a notification to the log KEYS[k]; ttl is a string, and former the fields last, seq and NO_RECORD
-- of the user's state. Returns its id and frame, and for undo the id before it.
local function append(k, tail, ttl, former)
  --#settings LOG_LENGTH MAXLEN SLACK STORED_HEAD STORED_PREV STORED_TS
  local log, state = KEYS[k], KEYS[k + 1]
  local known = former[1]
  local last, seq = known or '0', (former[2] or 0) + 1
  if not known then -- the state was lost: never reuse an id that the log still has
    --#include inbox/entry.lua
    local newest = redis.call('XREVRANGE', log, '+', '-', 'COUNT', 1)[1]
    if newest then
      last, seq = string.match(newest[1], '%d+'), newest[2][NUMBER] + 1
    end
  end
  local before, id = last + 0, ts
  local taken = undone[log] and math.max(undone[log], before) or before
  if now <= taken then
    id = string.format('%d', taken + 1)
  end
  if ttl ~= lastTTL then
    lastTTL, lastExpires = ttl, ttl ~= '0' and string.format('%d', now + ttl)
  end
  local expires = lastExpires
  local frame
  if expires then
    frame = STORED_HEAD .. id .. STORED_PREV .. last .. STORED_TS .. ts .. ',"expiresAt":' .. expires .. ',' .. tail
  else
    frame = STORED_HEAD .. id .. STORED_PREV .. last .. STORED_TS .. ts .. ',' .. tail
  end
  local number = string.format('%d', seq)
  -- The log can only be too long once seq exceeds its length. A collapse key may make room, so then the
  -- caller trims afterwards.
  if seq > LOG_LENGTH and not collapses then
    redis.call('XADD', log, 'MAXLEN', MAXLEN, id, 'f', frame, 'n', number, 'x', expires or '0')
  else
    redis.call('XADD', log, id, 'f', frame, 'n', number, 'x', expires or '0')
  end
  local kept
  if former.unrecorded then
    --#settings NO_RECORD
    kept = redis.pcall('HSET', state, 'last', id, 'seq', number, NO_RECORD, '')
  else
    kept = redis.pcall('HSET', state, 'last', id, 'seq', number)
  end
  if kept ~= 0 and type(kept) == 'table' then
    --#include undo.lua
    if remove(log, id, last) then
      error(kept.err, 0)
    end
  end
  -- Old entries are trimmed, and expiries renewed, by the first notification in each period of
  -- SLACK ms. So a log lives up to SLACK longer than its retention.
  if not known or before - before % SLACK ~= now - now % SLACK then
    --#include renew.lua
    renew(log, state, known and before)
  end
  if expires then
    --#settings EXPIRING_LIFE
    local expiring = KEYS[k + 2]
    redis.pcall('ZADD', expiring, expires, id)
    redis.pcall('PEXPIRE', expiring, EXPIRING_LIFE)
    if seq >= LOG_LENGTH then
      --#include expiring.lua
      pruneExpiring(log, expiring)
    end
  end
  return id, frame, last
end
