-- Reads sessions without writing anything, so that the caller can record their use later.
--
-- KEYS     session:<handle> for each session
-- ARGV[1]  the sliding lifetime, ms
-- ARGV[2]  the margin, ms. The write can be deferred only for a session that will live longer than this without it.
--
-- Returns the same values as use.lua. A session's expiry is 0 if the caller must run use.lua for it now.

--#include session.lua

local lifetime, margin, now = ARGV[1] + 0, ARGV[2] + 0, clock()
local reply = {}

for i = 1, #KEYS do
  local core, absolute, stored = live(KEYS[i], now)
  local expires = 0
  if core and stored - now > margin and lifetime > margin then
    expires = math.min(now + lifetime, absolute)
    core[3] = ms(now)
  end
  core = core or { '', '', '', '' }
  reply[5 * i - 4], reply[5 * i - 3], reply[5 * i - 2], reply[5 * i - 1], reply[5 * i] = expires, core[1], core[2], core[3], core[4]
end
return reply
