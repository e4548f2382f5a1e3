-- Creates, updates or deletes a resend marker (resend.go). The marker ensures that a notification has only one pending
-- resend on each channel. It also lists the receivers, such as the user's browsers, that still wait for the resend.
--
-- KEYS  1 the user's hash of resend markers
-- ARGV  1 the operation   2 the marker's field   3 the number that identifies the resend
--       for `advance`: 4 the receiver that is done, or '*' for all   5… receivers to add as pending
--
-- The operations are:
--
--   begin    Stores a new, unconfirmed marker, unless a resend is already pending. Returns {number, time added} if
--            the marker is new or still unconfirmed, and the caller must then queue the resend. Returns {number} if
--            the pending resend is already queued.
--   confirm  Confirms the marker, which records that the resend has been queued.
--   advance  Removes the receiver that is done, and adds the given receivers. Returns {1} if no receiver is left.
--   remove   Deletes the marker.
--
-- `confirm`, `advance` and `remove` do nothing if the marker is missing or belongs to a resend with another number.
-- They return {} unless stated otherwise.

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

-- This HDEL removes nothing. It is here because a full Redis accepts the following writes only if the script has
-- already run a write command.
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
