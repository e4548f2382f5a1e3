-- Changes the marker that allows only one pending resend for each notification and channel (resend.go).
--
-- KEYS  1 the user's hash of resend markers
-- ARGV  1 the operation   2 the marker's field   3 the number that identifies the resend
--       for advance: 4 the receiver that is done, or '*' for all   5… receivers that are pending instead
--
-- The operations are:
--
--   begin    Stores a new, unconfirmed marker, unless a resend is already pending. If the marker, new or old, is
--            unconfirmed, it returns {number, time added}, and the caller must queue that resend. Otherwise the resend
--            is queued already, and it returns {number}.
--   confirm  Records that the resend has been queued.
--   advance  Removes the receiver that is done, and adds those that are pending instead. Returns {1} if none is left.
--   remove   Deletes the marker.
--
-- The last three do nothing if the marker is missing or has another number. They return {} unless stated otherwise.

--#include redisx/lifetime.lua
--#settings LIFE

local key, step, field, number = KEYS[1], ARGV[1], ARGV[2], ARGV[3]
local UNCONFIRMED, ALL = ' ?', ' *'
local current, added, pending = string.match(redis.call('HGET', key, field) or '', '^(%d+) (%d+)(.*)$')

local function store(receivers)
  redis.call('HSET', key, field, number .. ' ' .. added .. receivers)
end

if step == 'begin' then
  local time = redis.call('TIME')
  local now = time[1] * 1000 + math.floor(time[2] / 1000)
  if current and pending ~= '' and now - added < LIFE then
    return pending == UNCONFIRMED and { current, added } or { current }
  end

  added = string.format('%.0f', now)
  store(UNCONFIRMED)
  redis.call('PEXPIRE', key, longerLife(key, LIFE))
  return { number, added }
end

if current ~= number then
  return {}
end

-- This removes nothing. A full Redis accepts the following writes only after a deletion.
redis.call('HDEL', key, '')
if step == 'confirm' and pending == UNCONFIRMED then
  store(ALL)
elseif step == 'remove' then
  redis.call('HDEL', key, field)
elseif step == 'advance' then
  local done, left = ' ' .. ARGV[4], ''
  for receiver in string.gmatch(pending, ' %S+') do
    if done ~= ALL and receiver ~= done then
      left = left .. receiver
    end
  end
  for i = 5, #ARGV do
    left = left .. ' ' .. ARGV[i]
  end

  store(left)
  return left == '' and { 1 } or {}
end
return {}
