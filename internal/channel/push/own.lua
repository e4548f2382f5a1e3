-- Makes a user the owner of an endpoint unless a greater claim is recorded, or removes the record if it is
-- that user's.
--
-- KEYS  owner
-- ARGV  1 user   2 time of the subscription, Unix ms; absent to remove   3 lifetime, ms
-- Returns the previous record, '' if there was none.

--#include redisx/lifetime.lua

local record = redis.call('GET', KEYS[1]) or ''
local since, owner = string.match(record, '^(%d+) (.*)')

-- Lua compares strings by the server's locale, and Go by bytes.
local function greater(a, b)
  for i = 1, math.min(#a, #b) do
    if a:byte(i) ~= b:byte(i) then
      return a:byte(i) > b:byte(i)
    end
  end
  return #a >= #b
end

if not ARGV[2] then
  if owner == ARGV[1] then
    redis.call('DEL', KEYS[1])
  end
elseif not owner or tonumber(ARGV[2]) > tonumber(since) or ARGV[2] == since and greater(ARGV[1], owner) then
  redis.call('SET', KEYS[1], ARGV[2] .. ' ' .. ARGV[1], 'PX', longerLife(KEYS[1], ARGV[3]))
end
return record
