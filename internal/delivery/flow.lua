-- Finds the flows among the waiting items. flow.go explains the scores.

local WAITING = 8 -- scores below this are ranks

-- Returns a waiting item's score with all its digits. Redis returns the nearest double.
local function digitsOf(score)
  return string.format('%.15f', tonumber(score))
end

-- Returns the lowest and the highest score of the flow that has a score.
local function boundsOf(score)
  local digits = digitsOf(score)
  if tonumber(string.sub(digits, 3, 3)) < 5 then
    return string.sub(digits, 1, 1), string.sub(digits, 1, 2) .. '499999999999999'
  end

  local bucket = string.sub(digits, 1, 8)
  return bucket, bucket .. '999999999'
end

-- Returns the member and the score of the first item in a range, or nothing.
local function firstIn(key, min, max)
  local found = redis.call('ZRANGEBYSCORE', key, min, max, 'WITHSCORES', 'LIMIT', 0, 1)
  return found[1], found[2]
end

-- The same for the last item.
local function lastIn(key, min, max)
  local found = redis.call('ZRANGE', key, max, min, 'BYSCORE', 'REV', 'LIMIT', 0, 1, 'WITHSCORES')
  return found[1], found[2]
end
