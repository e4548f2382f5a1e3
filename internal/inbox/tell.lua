--#include clock.lua digits.lua announce.lua
--#settings CHANNEL_PREFIX CHANNEL_SUFFIX TOLD_MARK SHARDED_PREFIX SHARDED_SUFFIX SHARDED_TOLD
--#keys presence?

-- Announces a frame that is no notification to the user's devices.
local function tell(box, frame)
  local user = box.user
  if box.sharded and announceHere(SHARDED_PREFIX .. user .. SHARDED_SUFFIX, SHARDED_TOLD .. frame, nodesOf(box.presence, digits(now))) then
    return
  end
  redis.pcall('PUBLISH', CHANNEL_PREFIX .. TOLD_MARK .. user .. CHANNEL_SUFFIX, user .. ' ' .. frame)
end
