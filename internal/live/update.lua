-- Stores and announces live updates. `room` is how many bytes live data may still grow by, and `reserve` is the part of
-- it that new resources may not use. `window` is the key of the rate limit that all updates count toward, or '' if Go has
-- applied the limit. `command` is PUBLISH or SPUBLISH, `ttl` is in ms or '', and `size` is for the ledger. The `size`
-- of an append leaves out its entries, and its `id` is a hash.
--
-- Reply the clock in µs, and what the limiter's admit has returned, or a wait of -1; then for each update that it admits:
--       outcome, seq, and the expiry second and size of what was stored before and of what is stored now
--#args deadline room:number reserve:number window command
--#keys update grants
--#fields channel ttl version size message appends:bool? id?
--#include common.lua
--#include append.lua
--#settings DEFAULT_TTL_MS MAX_RENEW_MS LIST_BYTES ENTRY_BYTES

local STORED, STALE, FULL = 0, 1, 2

local tooLate = late(deadline)
if tooLate then
  return tooLate
end

local function loadAdmit()
  --#insert ADMIT
  return admit
end

local reply = {micros, rowCount, -1, 0}

if window ~= '' then
  local ok, places, wait, reset = pcall(loadAdmit(), window, rowCount, micros)
  if ok then
    reply = {micros, places, wait, reset}
  end
end

local microsText = int(micros)
local row, ttl, life, expiry, expiryText, endsSoon

for i = 1, math.min(rowCount, reply[2]) do
  row = rowAt(i, row)

  if row.ttl ~= ttl then
    ttl = row.ttl
    life = ttl == '' and int(DEFAULT_TTL_MS) or ttl
    expiry = expirySecond(life + 0)
    expiryText = (ttl == '' and '0' or '') .. int(expiry)
    endsSoon = life + 0 <= MAX_RENEW_MS -- otherwise the nodes learn of the end from their next read
  end

  local prev, oldPrev, oldVersion, oldExpiry, oldSize, offset, _, isList = updateIn(row.update)
  local epoch = redis.call('ZSCORE', row.grants, '!epoch')
  local outcome, seq, size, newExpiry = STORED, prev + 0, row.size + 0, expiry
  local total, first = 0, nil

  if row.appends then
    if isList then
      total = totalOfList(row.size, oldSize)
    elseif offset then
      first = entryIn(row.update, prev, oldPrev, offset)
    end
    size = sizeOfList(row.size, math.min(total + #row.message + ENTRY_BYTES + (first and costOf(first) or 0), LIST_BYTES))
  end

  if row.version ~= '' and oldVersion ~= '' and row.version + 0 <= oldVersion + 0 then
    outcome = STALE
  elseif row.id and redis.call('LPOS', keyOf(row, 'ids'), row.id) then
    outcome = STALE
  elseif size > oldSize and size - oldSize > room - ((seq > 0 or epoch) and 0 or reserve) then
    outcome = FULL
  else
    seq = seq < micros and micros or seq + 1

    local seqText = seq == micros and microsText or int(seq)
    local chain = seqText .. ' ' .. prev .. ' '
    local version = row.version ~= '' and row.version or oldVersion

    if row.appends then
      local listLife, listExpiry = life, expiryText
      local left = ttl == '' and redis.call('PTTL', row.update) or 0
      if left > DEFAULT_TTL_MS then
        listLife, listExpiry, newExpiry = int(left), '0' .. int(oldExpiry), oldExpiry
      end

      size = sizeOfList(row.size, append(row, 'l 0 ' .. chain .. row.message, first, total, listLife))
      redis.call('SET', row.update, seqText .. ' 0 ' .. version .. ' ' .. listExpiry .. ' ' .. int(size) .. ' ', 'PX', listLife)
    else
      redis.call('SET', row.update, chain .. version .. ' ' .. expiryText .. ' ' .. row.size .. ' ' .. row.message, 'PX', life)
      if isList then
        redis.call('UNLINK', keyOf(row, 'list'))
        redis.call('PEXPIRE', keyOf(row, 'ids'), ID_LIFE_MS)
      end
    end

    room = room - size + oldSize
    redis.call(command, row.channel, (row.appends and 'l ' or 'u ') .. (epoch or '0') .. ' ' .. chain .. row.message)
    if endsSoon then
      redis.call(command, row.channel, 'e 0 ' .. chain .. ttl)
    end
  end

  local last = 6 * i - 2
  reply[last + 1], reply[last + 2] = outcome, seq
  reply[last + 3], reply[last + 4] = oldExpiry, oldSize
  reply[last + 5], reply[last + 6] = newExpiry, size
end

return reply
