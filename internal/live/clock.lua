-- Redis's time, and the rounding of expiry times that the ledger needs.

local clock = redis.call('TIME')
local micros = clock[1] * 1000000 + clock[2]
local now = math.floor(micros / 1000)

-- Returns an integer as text, without an exponent.
local function int(number)
  return string.format('%d', number)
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

-- Returns an error reply if the deadline, in Unix ms, has passed. 0 means that there is none.
local function late(deadline)
  if deadline ~= '0' and now > tonumber(deadline) then
    return redis.error_reply('LATE the caller has given up')
  end
end
