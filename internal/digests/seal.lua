-- Ends the time in which notifications can join a window.
--
-- KEYS  windows
-- ARGV  1 channel   2 window
if redis.call('HGET', KEYS[1], ARGV[1]) == ARGV[2] then
  redis.call('HDEL', KEYS[1], ARGV[1])
end
return 1
