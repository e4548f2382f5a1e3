-- A shortcut for the most common mark: the user reads the notification that has just arrived. It adjusts the stored
-- counts (counters.lua), and so costs half as much as markAll. It must store and announce the same as markAll, which
-- TestCountersChangeNoResult checks.

--#include clock.lua digits.lua steps.lua sourcesfield.lua insertmark.lua tell.lua life.lua
--#defer uncount sources.lua
--#settings SHOWN LIFETIME SLACK READ BADGE_FIELD SOURCES_FIELD REPORT_READ
--#keys log state expiring changes flags reads

-- Returns the reply to a row of mark.lua, or nil if the shortcut does not apply and has written nothing.
local function readNewest(op)
  if op.read ~= 'true' or op.archived or not op.onlyCounts or now > op.deadline or REPORT_READ and op.readEvent ~= '' then
    return nil
  end

  local s = redis.call('HMGET', op.state, 'last', 'seq', 'read', 'seen', 'changed', 'counts1', BADGE_FIELD, SOURCES_FIELD)
  local last = s[1]
  if not last or s[7] or op.ids ~= last .. ' ' then
    return nil
  end

  local stamp, balance, ends, done, passed = string.match(s[6] or '', '^(%d+) (%S+) (%d+) (%d+) (%d+)$')
  if not stamp then -- These are the counters of an inbox in which nothing has happened but publishes.
    local oldest = not (s[3] or s[4] or s[5]) and redis.call('XRANGE', op.log, '-', '+', 'COUNT', '1')[1]
    stamp, balance, ends, done, passed = SHOWN, 0, oldest and string.sub(oldest[1], 1, -3) + SHOWN or 0, 0, 0
  end

  -- The notification exists and has no mark if nothing was changed since its publish, unless it has expired.
  local id, seq, read, seen, changed = last + 0, s[2] + 0, (s[3] or 0) + 0, (s[4] or 0) + 0, (s[5] or 0) + 0
  stamp, ends = stamp + 0, ends + 0
  if id <= changed or id <= read or ends <= now
      or stamp ~= changed + read + seen + seq - redis.call('XLEN', op.log) + SHOWN
      or redis.call('ZCOUNT', op.expiring, '-inf', digits(now)) > 0 then
    return nil
  end

  local head = redis.call('GETRANGE', op.flags, '0', '523') or ''
  if head == '' then
    head = string.rep('\0', 12)
  end
  local a1, a2, a3, b1, b2, b3, c1, c2, c3, d1, d2, d3 = string.byte(head, 1, 12)
  local size, again = a1 * 65536 + a2 * 256 + a3, b1 * 65536 + b2 * 256 + b3
  local records = size + again + (c1 + d1) * 65536 + (c2 + d2) * 256 + c3 + d3

  local marked = 0 -- the highest ID in list 1
  if size > 0 then
    local from = 4 + 8 * size
    local text = size > 64 and redis.call('GETRANGE', op.flags, digits(from), digits(from + 5)) or string.sub(head, from + 1, from + 6)
    local m1, m2, m3, m4, m5, m6 = string.byte(text, 1, 6)
    marked = (((m1 * 256 + m2) * 256 + m3) * 256 + m4) * 8192 + m5 * 32 + (m6 - m6 % 8) / 8
  end
  if marked == id or balance + 0 ~= size - again then
    return nil
  end

  -- A key that was written in the period of the newest publish lives long enough (readsteps.lua).
  local steps = redis.call('HGET', op.reads, op.device)
  local stepped = steps and string.match(steps, '^%d+') + 0 or 0
  local earliest = math.min(marked, stepped)
  local life
  if earliest < id - id % SLACK or earliest <= now - LIFETIME or stepped > id then
    life = lifeOf({ log = op.log })
  end

  local time = math.max(now, id)
  local box = { log = op.log, state = op.state, changes = op.changes, changed = changed }
  if s[8] then
    box.sources = validSources(s[8], s[5])
  end
  if box.sources then
    uncount(box, id)
  end

  done, passed = done + 1, id > seen and passed + 1 or passed + 0
  box.changed = time
  storeChange(box, 'counts1', string.format('%d %d %d %d %d', stamp + time - changed, size - again + 1, ends, done, passed))
  insertMark(op.flags, recordOf(id, READ, time), size, size, records, life, records <= 64 and head)
  putDevice(op.reads, op.device, newestSteps(step(id - 1, id, now) .. (steps or '')), life)

  local unread, unseen = digits(seq - done), digits(seq - passed)
  local frame = '{"type":"state","id":' .. last .. ',"read":true,"archived":false,"last":' .. last
    .. ',"unread":' .. unread .. ',"unseen":' .. unseen .. '}'
  tell(op, frame)
  return (s[3] or '0') .. '\n' .. unread .. '\n' .. unseen
end
