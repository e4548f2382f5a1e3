-- Records the ids of a request's entries, once: a repetition of the request gets the same.
--
-- KEYS  1 the request's record, a hash; its field token has the newest attempt
-- ARGV  1 token of this attempt   2 the ids, separated by spaces; '' to read only
--       3 deadline by Redis's clock, Unix ms, as in store.lua
-- Returns {verdict, time in ms, ids}. Verdicts: 'recorded', with the ids that count; 'free',
-- none are recorded; 'fenced', a later attempt has claimed the request; 'late'.
local call = redis.call
local t = call('TIME')
local now = t[1] * 1000 + math.floor(t[2] / 1000)
local ts = string.format('%d', now)
local stored = call('HMGET', KEYS[1], 'token', 'scheduled')
if stored[1] ~= ARGV[1] then
  return {'fenced', ts, ''}
elseif stored[2] then
  if ARGV[2] ~= '' then -- a write for WAIT: since Redis 7.2 it waits for no replica without one
    call('HSET', KEYS[1], 'scheduled', stored[2])
  end
  return {'recorded', ts, stored[2]}
elseif ARGV[2] == '' then
  return {'free', ts, ''}
elseif now > tonumber(ARGV[3]) then
  return {'late', ts, ''}
end
call('HSET', KEYS[1], 'scheduled', ARGV[2])
return {'recorded', ts, ARGV[2]}
