-- Decides whether a full backlog has room for a workspace. share.go explains how its jobs are counted.

--#include queue.lua
--#settings BACKLOG SHARES OVERLAP

-- low and high are the scores of the backlog in open, and size is its length. known has ids of the workspace's jobs,
-- and complete says that it lacks none but the newest. Returns nil if there is room, or else the reply.
local function checkShare(low, high, size, workspace, known, complete)
  if size >= 2 * BACKLOG then
    return reply('backlog')
  end

  local counted, count = {}, 0
  for other in string.gmatch(known, '%w+') do
    local place = redis.call('ZSCORE', open, other)
    if place and (place + 0 == 0) == (low == 0) then
      counted[other], count = true, count + 1
    end
    if count * SHARES >= BACKLOG then
      return reply('backlog')
    end
  end

  if not complete then
    local edge = redis.call('ZRANGE', open, high, low, 'BYSCORE', 'REV', 'WITHSCORES', 'LIMIT', OVERLAP, 1)
    return reply('full', edge[1] or '', edge[2] or '0')
  end

  local prefix = string.sub(job, 1, -#id - 1)
  for _, other in ipairs(redis.call('ZRANGE', open, high, low, 'BYSCORE', 'REV', 'LIMIT', 0, 2 * OVERLAP)) do
    if not counted[other] and (redis.pcall('HGET', prefix .. other, 'workspace') or '') == workspace then
      count = count + 1
    end
  end
  return count * SHARES >= BACKLOG and reply('backlog') or nil
end
