-- Reads sessions without writing anything, so that the caller can record their use later.
--
-- KEYS     session:<handle> for each session
-- ARGV[1]  the sliding lifetime, ms
-- ARGV[2]  the margin, ms. Recording a session's use can be deferred only if both the session's remaining life and the
--          sliding lifetime are longer than the margin.
--
-- Returns five values for each session, in the same format as use.lua. The expiry and `lastUsedAt` are those that the
-- session would have if its use were recorded now. The expiry is 0 if the write cannot be deferred, and the caller must
-- then run use.lua now. If there is no such live session, the expiry is 0 and the user ID is ''.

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
