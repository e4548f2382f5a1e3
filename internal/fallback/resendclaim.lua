-- Claims a failure for a resend (resendmissed.go). Returns 1, or 0 if that failure or a later one is claimed already.
--
-- KEYS  1 the user's claims
-- ARGV  1 the channel and the notification   2 when the message failed, in Unix ms   3 the claim's lifetime, in ms

--#include redisx/lifetime.lua

-- A request that loses must not renew the key. Otherwise retries would keep the claim of a crashed node forever.
if redis.call('ZADD', KEYS[1], 'GT', 'CH', ARGV[2], ARGV[1]) == 0 then
  return 0
end

redis.call('PEXPIRE', KEYS[1], longerLife(KEYS[1], ARGV[3]))
return 1
