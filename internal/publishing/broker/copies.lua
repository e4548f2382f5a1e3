-- Publishes the copies that have not been published or skipped before (Copy in ticket.go). A row's copy is the
-- member name of the zset guard. A new one is left out if the key condition is missing. A tail of '' is
-- that of the row before.
--
-- Returns what each.lua does. A row may also have the line LEFT_OUT, or that of a replay (record.lua).

--#include each.lua
--#settings REPLAY LEFT_OUT SKIPPED KEEP_BESIDE_LOG SLACK LOG_LENGTH
--#keys guard condition?
--#fields name

-- Forgets the oldest of too many copies, except for those that a full log has spared.
local function forgetOldest(n)
  local last = string.format('%d', -LOG_LENGTH - 10001)
  if redis.call('ZCARD', n.guard) <= 2 * LOG_LENGTH + 11000 then -- so that it is rare
    return
  end

  local upTo = redis.call('ZRANGE', n.guard, last, last, 'WITHSCORES')[2]
  local from = '-inf'
  for _, entry in ipairs(redis.call('XRANGE', n.log, '-', string.match(upTo, '%d+'))) do
    local id = '(' .. string.match(entry[1], '%d+')
    redis.call('ZREMRANGEBYSCORE', n.guard, from, id)
    from = id
  end
  redis.call('ZREMRANGEBYSCORE', n.guard, from, upTo)
end

-- Records a copy that was just skipped, or stored as entry.
local function noteCopy(n, entry)
  if not entry then
    redis.pcall('ZREM', n.guard, '') -- after this write a full Redis also accepts a skip
  end
  redis.call('ZADD', n.guard, entry and entry.id or string.format('%.3f', now + (n.skip or 0) / 8), n.name)
  -- It is trimmed as often as the log, but never emptied: while its slot migrates it could not be written again.
  -- An announcement, which has no condition, is rarely the first publish of a period, so it always trims.
  if not entry or (entry.prev ~= '0' and (not n.condition or entry.prev - entry.prev % SLACK ~= now - now % SLACK)) then
    redis.pcall('ZREMRANGEBYSCORE', n.guard, '-inf', string.format('%d', now - KEEP_BESIDE_LOG))
    pcall(forgetOldest, n)
  end

  -- Like the log, it is renewed once in each period of SLACK ms.
  local left = redis.pcall('PTTL', n.guard)
  if type(left) ~= 'number' or left < KEEP_BESIDE_LOG - now % SLACK then
    redis.pcall('PEXPIRE', n.guard, KEEP_BESIDE_LOG)
  end
end

-- A condition is rarely missing, so one command checks those of all rows.
local function allConditionsExist()
  local keys, n = {}, nil
  for i = 1, rowCount do
    n = rowAt(i, n)
    keys[#keys + 1] = n.condition or nil
  end
  return #keys > 0 and #keys <= 1000 and redis.pcall('EXISTS', unpack(keys)) == #keys -- unpack has a limit
end

local lastTail
local allExist = allConditionsExist()
local failed = {} -- by guard

return publishEach(function(n)
  lastTail = n.tail ~= '' and n.tail or lastTail
  n.tail = lastTail
  local score = redis.call('ZSCORE', n.guard, n.name)
  if score then
    local reason = score % 1 * 8
    local outcome = reason > 0 and SKIPPED or string.format('%d', score + 0)
    return string.format('%s 0 %s %d', REPLAY, outcome, reason), n.guard, KEEP_BESIDE_LOG
  elseif n.condition and not allExist and redis.call('EXISTS', n.condition) == 0 then
    return LEFT_OUT
  elseif failed[n.guard] and not n.skip then -- it must not overtake the user's earlier copy
    return failed[n.guard]
  end

  local ok, entry = pcall(store, n)
  if not ok then
    failed[n.guard] = failure(entry)
    return failed[n.guard]
  end

  local result, online = announce(n, entry)
  noteCopy(n, entry)
  return result .. ' ' .. online
end)
