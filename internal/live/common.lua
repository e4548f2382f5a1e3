-- Redis's time, the form of a stored update, and the expiry times and sizes that the ledger needs.

local clock = redis.call('TIME')
local micros = clock[1] * 1000000 + clock[2]
local now = math.floor(micros / 1000)

-- Returns an integer as text, without an exponent.
local function int(number)
  return string.format('%d', number)
end

-- An update is stored as "<seq> <prev> <version> <expiry second> <size> <message>", and its version may be empty. Returns
-- the first three as text, the next two as numbers, and the message's offset. The seq is '0' if nothing is stored.
-- The expiry has a leading zero if the update has no ttl, and the next result is then the offset of its other digits.
-- The last result is true if there is no message, which means that the messages are in the resource's list.
-- Release 0.14.0 has stored the version -0 with its sign.
local function updateIn(key)
  local head = redis.call('GETRANGE', key, '0', '79') or ''
  local _, offset, seq, prev, version, zero, expiry, size = string.find(head, '^(%d+) (%d+) %-?(%d*) (0?)(%d+) (%d+) ')
  if not seq then
    return '0', '0', '', 0, 0
  end
  return seq, prev, version, expiry + 0, size + 0, offset, zero ~= '' and offset - #size - #expiry - 2, offset == #head
end

-- Returns a stored plain update as an entry of a list. The arguments after the key are results of updateIn.
local function entryIn(key, seq, prev, offset)
  return 'u 0 ' .. seq .. ' ' .. prev .. ' ' .. redis.call('GETRANGE', key, offset, -1)
end

-- Returns the Unix second by which something that lasts for `life` ms has expired. It is rounded up by at most a
-- sixteenth of that, so that the ledger has only a few hundred different seconds.
local function expirySecond(life)
  local step = 1
  while step * 32000 < life do
    step = step * 2
  end
  return math.ceil((now + life) / 1000 / step) * step
end

-- Returns the second in which a key expires, and its size in the ledger: `base` bytes, and `each` for a member.
local function footprintOf(key, base, each)
  local left = redis.call('PTTL', key)
  if left < 0 then
    return 0, 0
  end
  return math.floor((now + left + 500) / 1000), base + redis.call('ZCARD', key) * each
end

-- Makes a key last for at least `life` ms, and at least until the second `keepUntil`.
local function keep(key, life, keepUntil)
  redis.call('PEXPIRE', key, int(math.max(keepUntil, expirySecond(life)) * 1000 - now))
end

-- Returns an error reply if the deadline, in Unix ms, has passed. 0 means that there is none.
local function late(deadline)
  if deadline ~= '0' and now > tonumber(deadline) then
    return redis.error_reply('LATE the deadline has passed')
  end
end
