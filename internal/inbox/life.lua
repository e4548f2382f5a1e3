--#include digits.lua
--#settings KEEP_LOG

-- Returns a lifetime that outlasts every notification that the log has now.
local function lifeOf(box)
  if not box.life then
    local left = redis.call('PTTL', box.log)
    box.life = digits((left >= 0 and left or left == -1 and KEEP_LOG or 0) + 3600000)
  end
  return box.life
end
