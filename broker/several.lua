--#include steps.lua undo.lua

-- Publishes count notifications from the first one on, all or none. All are appended before any is
-- announced, so what is announced can be read. k0 and a0 are the first one's k and a. Returns the
-- outcomes with their numbers, the last number apart, and who is online.
local function publishSeveral(first, count, k0, a0)
  local results, frames, appended, online = {}, {}, {}, {}
  local ok, failure = pcall(function()
    local tail
    for i = 0, count - 1 do
      local k, a = k0 + keysEach * i, a0 + argsEach * i
      tail = ARGV[a + 1] ~= '' and ARGV[a + 1] or tail
      local kind, outcome, frame, last, former, ttl = store(k, a, string.byte(marks, 4 * (first + i) - 2), tail)
      results[2 * i + 1], results[2 * i + 2], frames[i + 1] = outcome, kind, frame or false -- the number replaces the kind
      if former then
        appended[#appended + 1] = { k, outcome, last, former, ttl }
      end
    end
  end)
  if not ok then
    for i = #appended, 1, -1 do
      undo(unpack(appended[i]))
    end
    error(failure, 0)
  end
  for i = 0, count - 1 do
    local kind, here = results[2 * i + 2], string.byte(marks, 4 * (first + i))
    results[2 * i + 2], online[i + 1] = announce(k0 + keysEach * i, a0 + argsEach * i, kind, here, results[2 * i + 1], frames[i + 1], appended[1])
  end
  for _, one in ipairs(shorten and appended or {}) do
    pcall(shorten, one[1])
  end
  return table.concat(results, ' ', 1, 2 * count - 1), results[2 * count], table.concat(online)
end
