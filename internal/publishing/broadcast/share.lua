-- Decides whether a workspace may add a broadcast although the backlog of unfinished broadcasts ("jobs") is full. It
-- may if it has not used up its share, which is BACKLOG / SHARES jobs, and if the backlog is below twice its limit.
-- share.go explains how the workspace's jobs are counted.

--#include queue.lua
--#settings BACKLOG SHARES OVERLAP

-- Returns nil if the workspace may add a broadcast. Otherwise it returns the reply for the caller: 'backlog' to reject
-- the request, or 'full' if the caller must look up the workspace's jobs in a snapshot of the backlog and call again.
-- 'full' is followed by the ID and score of a job. The snapshot is recent enough only if it contains that job.
--
-- `low` and `high` are the backlog's range of scores in the sorted set `open`, and `size` is its number of jobs.
-- `known` has the IDs of the workspace's jobs that the caller has found. `complete` is true if `known` has all of them,
-- except perhaps for some that are among the newest in the backlog. This function reads the workspaces of the newest
-- jobs itself.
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
