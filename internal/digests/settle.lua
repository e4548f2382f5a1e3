-- Stores what is left of a window after an attempt: the receivers that are still waiting, or nothing.
--
-- KEYS  1 windows   2 members   3 log
-- ARGV  1 "<channel> <window>"   2 the receivers, if the window goes on
local name = ARGV[1]
if redis.call('EXISTS', KEYS[3]) == 0 then -- a notification may have joined while its user was being erased
  redis.call('DEL', KEYS[1], KEYS[2])
elseif not ARGV[2] then
  for _, field in ipairs(redis.call('HKEYS', KEYS[1])) do
    if field == name or string.sub(field, 1, #name + 1) == name .. ' ' then
      redis.call('HDEL', KEYS[1], field)
    end
  end
elseif redis.call('HEXISTS', KEYS[1], name) == 1 then
  redis.call('HDEL', KEYS[1], name .. ' r') -- a full Redis accepts HSET only after a deletion
  redis.call('HSET', KEYS[1], name .. ' r', ARGV[2])
end
return 1
