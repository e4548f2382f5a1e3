-- Stores and announces live updates. `room` is how many bytes live data may still grow by, and `reserve` is the part of
-- it that new resources may not use. `command` is PUBLISH or SPUBLISH, `ttl` is in ms, and `size` is for the ledger.
--
-- Reply for each update: outcome, seq, and the expiry second and size of what was stored before and of what is stored now
--#args deadline room:number reserve:number
--#keys update grants
--#fields command channel ttl version size message
--#include clock.lua

local STORED, STALE, FULL = 0, 1, 2

local tooLate = late(deadline)
if tooLate then
  return tooLate
end

local reply, row = {}, nil

for i = 1, rowCount do
  row = rowAt(i, row)

  local old = redis.call('HMGET', row.update, 'seq', 'version', 'expiry', 'size')
  local epoch = redis.call('ZSCORE', row.grants, '!epoch')
  local prev, oldVersion, oldSize = old[1] or '0', old[2] or '', tonumber(old[4] or 0)
  local growth = row.size - oldSize
  local outcome, seq, expiry = STORED, tonumber(prev), 0

  if row.version ~= '' and oldVersion ~= '' and tonumber(row.version) <= tonumber(oldVersion) then
    outcome = STALE
  elseif growth > 0 and growth > room - ((old[1] or epoch) and 0 or reserve) then
    outcome = FULL
  else
    room = room - growth
    seq = math.max(seq + 1, micros)
    expiry = expirySecond(tonumber(row.ttl))

    local text = int(seq)
    redis.call('HSET', row.update, 'seq', text, 'prev', prev, 'version', row.version ~= '' and row.version or oldVersion,
      'expiry', int(expiry), 'size', row.size, 'message', row.message)
    redis.call('PEXPIRE', row.update, row.ttl)
    redis.call(row.command, row.channel, 'u ' .. (epoch or '0') .. ' ' .. text .. ' ' .. prev .. ' ' .. row.message)
  end

  local last = #reply
  reply[last + 1], reply[last + 2] = outcome, seq
  reply[last + 3], reply[last + 4] = tonumber(old[3] or 0), oldSize
  reply[last + 5], reply[last + 6] = expiry, oldSize + growth
end

return reply
