-- Appends to a user's log. ttl is in ms. For noBell see inbox/emailonly.go.

--#include start.lua inbox/entry.lua
--#defer removeEntry removeentry.lua
--#defer renew upkeep.lua
--#defer checkLength length.lua
--#include expiring.lua if TTLS
--#settings TTLS COLLAPSES LOG_LENGTH MAXLEN SLACK STORED_HEAD STORED_PREV STORED_TS NO_RECORD
--#keys log state expiring?
--#fields ttl? noBell:bool?

local lastTTL, lastExpires -- the notifications of a call often have the same ttl

-- Appends a notification whose frame ends with tail. state has the fields last, seq, NO_RECORD and undone of
-- the user's state, and noRecord notes there that the user has no preferences. Returns the entry: its id, frame
-- and number seq, and the id prev before it.
local function append(n, tail, state, noRecord)
  local log, hadState, prev, seq = n.log, state[1], state[1] or '0', (state[2] or 0) + 1
  if not hadState then -- never reuse an id that the log still has
    local newest = redis.call('XREVRANGE', log, '+', '-', 'COUNT', '1')[1]
    if newest then
      prev, seq = string.match(newest[1], '%d+'), newest[2][NUMBER] + 1
    end
  end
  local before = prev + 0
  local taken = state[4] and math.max(state[4] + 0, before) or before
  local id = now > taken and ts or string.format('%d', taken + 1)
  if TTLS and n.ttl and n.ttl ~= lastTTL then
    lastTTL, lastExpires = n.ttl, string.format('%d', now + n.ttl)
  end
  local expires = TTLS and n.ttl and lastExpires
  local frame = STORED_HEAD .. id .. STORED_PREV .. prev .. STORED_TS .. ts
    .. (expires and ',"expiresAt":' or '') .. (expires or '') .. ',' .. tail
  local entry, number = { id = id, frame = frame, seq = seq, prev = prev }, string.format('%d', seq)

  -- The log can only be too long once seq exceeds its length. A collapse may make room, so it trims afterwards.
  local plan, ends = nil, TTLS and n.noBell and '1' or expires
  if seq > LOG_LENGTH then
    plan, entry.cuts = checkLength(n, entry, redis.call('HGET', n.state, 'trim1'))
  end
  if entry.cuts and not COLLAPSES then
    redis.call('XADD', log, 'MAXLEN', MAXLEN, id, 'f', frame, 'n', number, 'x', ends or '0')
  else
    redis.call('XADD', log, id, 'f', frame, 'n', number, 'x', ends or '0')
  end
  local kept = noRecord and redis.pcall('HSET', n.state, 'last', id, 'seq', number, NO_RECORD, '')
    or plan and redis.pcall('HSET', n.state, 'last', id, 'seq', number, 'trim1', plan)
    or redis.pcall('HSET', n.state, 'last', id, 'seq', number)
  if kept ~= 0 and type(kept) == 'table' then
    if removeEntry(n, entry) then
      error(kept.err, 0)
    end
  end

  -- Old entries are trimmed, and expiries renewed, by the first notification in each period of SLACK ms. So a
  -- log lives up to SLACK longer than its retention. After an undo the log may be new.
  if not hadState or taken > before or before - before % SLACK ~= now - now % SLACK then
    renew(n, hadState and before, id - now)
  end
  if TTLS and ends then
    noteExpiry(n, entry, ends)
  end
  return entry
end
