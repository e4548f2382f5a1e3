-- Functions that free memory after the oldest entries of a log have been removed.

--#include inbox.lua earlier.lua
--#settings COLLAPSE REACHED RUN RELABELED ITEM_KEYS

-- Rewrites a small log, so that it takes less memory. Redis frees a stream in blocks of 4 KB, so trimming a small log
-- frees nothing. If a step fails, the log stays as it is. `first` is the log's oldest entry, from which the size of the
-- log is estimated.
local function compact(log, first)
  if redis.call('XLEN', log) * #first[2][2] >= 4096 then
    return
  end

  local copy = log .. ':copy'
  pcall(function()
    redis.call('DEL', copy)
    for _, entry in ipairs(redis.call('XRANGE', log, '-', '+')) do
      redis.call('XADD', copy, entry[1], unpack(entry[2]))
    end
    redis.call('PEXPIRE', copy, string.format('%d', redis.call('PTTL', log)))
    -- Unlike RENAME, COPY drops the block's unused space.
    redis.call('COPY', copy, log, 'REPLACE')
  end)
  redis.pcall('DEL', copy)
end

-- Removes the records of the notifications before `id` from the user's sorted set `changes` (inbox.lua), and deletes
-- the key `user.index`. It ignores errors, because Redis rejects a command on a missing key while the key's Cluster
-- slot is migrating.
local function forgetBefore(user, id)
  redis.pcall('DEL', user.index)
  pcall(forgetGroups, user, 0, id - 1)
  for _, sort in ipairs({ COLLAPSE, REACHED, RUN, RELABELED }) do
    redis.pcall('ZREMRANGEBYSCORE', user.changes, span(sort, 0, id - 1))
  end
end

-- Removes the notifications before the ID `oldest` from all keys that store something for each notification
-- (keyschema.WithItem). Those keys are not passed in KEYS. The script can use them anyway, because they are in the same
-- Cluster slot as the log.
local function forgetItems(log, oldest)
  for suffix, command in string.gmatch(ITEM_KEYS, '(%S+) (%u+)') do
    local key = string.sub(log, 1, -#'log' - 1) .. suffix
    local ids = command == 'HDEL' and redis.pcall('HKEYS', key) or redis.pcall('ZRANGE', key, '0', '-1')
    for _, id in ipairs(ids) do
      if (tonumber(id) or oldest) < oldest then
        redis.pcall(command, key, id)
      end
    end
  end
end
