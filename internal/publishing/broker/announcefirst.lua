-- The mistake failpoint.AnnounceFirst: a frame is announced before its XADD, and not afterwards.

--#settings CHANNEL_PREFIX CHANNEL_SUFFIX TOLD_MARK

local real = redis
local redis = {}

function redis.call(...)
  local words = { ... }
  local user = words[1] == 'XADD' and string.match(words[2], '{(.*)}:log$')
  for i, word in ipairs(user and words or {}) do
    if word == 'f' then
      real.call('PUBLISH', CHANNEL_PREFIX .. user .. CHANNEL_SUFFIX, words[i + 1])
    end
  end
  return real.call(...)
end

function redis.pcall(command, channel, ...)
  if command == 'PUBLISH' and not string.find(channel, TOLD_MARK, 1, true) then
    return 1
  end
  return real.pcall(command, channel, ...)
end
