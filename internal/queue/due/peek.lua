-- Returns the state of some shards.
--
-- KEYS  their due zsets
-- Returns {time in ms, entries, first due time or '', entries, …}. An id without an
-- entry counts until its time comes.
local t = redis.call('TIME')
local answer = {string.format('%d', t[1] * 1000 + math.floor(t[2] / 1000))}

-- A zset with fewer members needs no ZCARD. That of a delayed queue has one for each delay.
local few = 6

-- Appends the state of KEYS[from] to KEYS[to], of which some exist. Most are empty most of the time,
-- so it halves the list until it finds those that are not.
local function look(from, to, some)
  if from < to and some > 0 then
    local middle = math.floor((from + to) / 2)
    local left = middle - from + 1
    if some < to - from + 1 then
      left = redis.call('EXISTS', unpack(KEYS, from, middle))
    end
    look(from, middle, left)
    return look(middle + 1, to, some - left)
  end
  for i = from, to do
    local first = some > 0 and redis.call('ZRANGE', KEYS[i], 0, few - 1, 'WITHSCORES') or {}
    local entries = #first < 2 * few and #first / 2 or redis.call('ZCARD', KEYS[i])
    answer[#answer + 1] = string.format('%d', entries)
    answer[#answer + 1] = first[2] or ''
  end
end

look(1, #KEYS, #KEYS == 1 and 1 or redis.call('EXISTS', unpack(KEYS)))
return answer
