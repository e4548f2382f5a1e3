-- Stores and announces live updates.
--
-- KEYS  for each update: its hash, and the resource's grants
-- ARGV  1 deadline; 2 the bytes that live data may still grow by; 3 the part of them that new resources may not use;
--       then for each update: PUBLISH or SPUBLISH, channel, ttl in ms, version or '', size in the ledger, message
-- Reply for each update: outcome, seq, and the expiry second and size of what was stored before and of what is stored now
--#include clock.lua

local STORED, STALE, FULL = 0, 1, 2

local tooLate = late(ARGV[1])
if tooLate then
  return tooLate
end

local room, reserve = tonumber(ARGV[2]), tonumber(ARGV[3])
local reply = {}

for i = 1, #KEYS / 2 do
  local key, at = KEYS[2 * i - 1], 6 * i - 3
  local ttl, version, size, message = ARGV[at + 3], ARGV[at + 4], ARGV[at + 5], ARGV[at + 6]

  local old = redis.call('HMGET', key, 'seq', 'version', 'expiry', 'size')
  local epoch = redis.call('ZSCORE', KEYS[2 * i], '!epoch')
  local prev, oldSize = old[1] or '0', tonumber(old[4] or 0)
  local growth = size - oldSize
  local outcome, seq, expiry = STORED, tonumber(prev), 0

  if version ~= '' and old[2] and old[2] ~= '' and tonumber(version) <= tonumber(old[2]) then
    outcome = STALE
  elseif growth > 0 and growth > room - ((old[1] or epoch) and 0 or reserve) then
    outcome = FULL
  else
    room = room - growth
    seq = math.max(seq + 1, micros)
    expiry = expirySecond(tonumber(ttl))

    local text = int(seq)
    redis.call('HSET', key, 'seq', text, 'prev', prev, 'version', version ~= '' and version or old[2] or '',
      'expiry', int(expiry), 'size', size, 'message', message)
    redis.call('PEXPIRE', key, ttl)
    redis.call(ARGV[at + 1], ARGV[at + 2], 'u ' .. (epoch or '0') .. ' ' .. text .. ' ' .. prev .. ' ' .. message)
  end

  local last = #reply
  reply[last + 1], reply[last + 2] = outcome, seq
  reply[last + 3], reply[last + 4] = tonumber(old[3] or 0), oldSize
  reply[last + 5], reply[last + 6] = expiry, tonumber(size)
end

return reply
