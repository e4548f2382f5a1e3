-- Records what a user's devices do. Two hashes, Keys.Acks and Keys.Reads in
-- keys.go, have a text for each device with its last steps, the newest first:
--
--   '<upTo> <upTo - from> <time - upTo>;'  at that time the device has acknowledged, or read, what is
--                                          after from, up to upTo. from = upTo: it has marked that
--                                          notification as unread
--
-- The differences keep it short: a step takes about 26 bytes. steps.go reads it.

--#include insist.lua
--#settings DEVICES STEP_BYTES

local function step(from, upTo, time)
  return string.format('%d %d %d;', upTo, upTo - from, time - upTo)
end

-- Stores a device's text, which begins with its newest id. If there are too many devices, the one that is
-- furthest behind goes. Without life the key keeps its expiry.
local function putDevice(key, device, text, life)
  local added = insist('HSET', key, device, text)
  if life then
    redis.call('PEXPIRE', key, life)
  end
  if added == 1 and redis.call('HLEN', key) > DEVICES then
    local all, stalest, last = redis.call('HGETALL', key), nil, nil
    for i = 1, #all, 2 do
      local upTo = tonumber(string.match(all[i + 1], '^%d+'))
      if not last or upTo < last then
        stalest, last = all[i], upTo
      end
    end
    redis.call('HDEL', key, stalest)
  end
end

-- Drops the oldest steps, also in their middle. Lua hashes each byte of a substring, even of a whole one.
local function newestSteps(steps)
  return #steps > STEP_BYTES and string.sub(steps, 1, STEP_BYTES) or steps
end
