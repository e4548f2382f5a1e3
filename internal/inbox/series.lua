-- The record of a series, which series.go describes. It consists of two members of the sorted set `changes`:
--
--   w<name>
--   w<name> <signature of the fallback> <first ID> <acked ID> <waits, in JSON>
--
-- Both have the score of the collapse key, which holds the series' newest ID. So whatever forgets the key forgets them.

--#include digits.lua
--#settings COLLAPSE WIDTH

-- Returns the series with a name, or nil.
local function readSeries(changes, name)
  local score = redis.call('ZSCORE', changes, 'w' .. name)
  for _, member in ipairs(score and redis.call('ZRANGEBYSCORE', changes, score, score) or {}) do
    local its, signature, first, acked, waits = string.match(member, '^w(%S+) (%S+) (%d+) (%d+) (.*)')
    if its == name then
      local newest = score - COLLAPSE * WIDTH
      return { member = member, newest = newest, signature = signature, first = first, acked = acked, waits = waits }
    end
  end
end

-- Stores a series in place of its earlier `member`. A full Redis accepts the ZADD because a deletion precedes it.
local function writeSeries(changes, name, series)
  local score = digits(COLLAPSE * WIDTH + series.newest)
  local member = table.concat({ 'w' .. name, series.signature, series.first, series.acked, series.waits }, ' ')
  redis.call('ZREM', changes, series.member or '')
  redis.call('ZADD', changes, score, 'w' .. name, score, member)
end
