-- What costs.lua and admit.lua share: the exact sliding window, by Redis's clock.
--
-- key     zset  ratelimit:<scope>:<subject>
-- limit   cost that any window may hold, 1 to 1e9
-- window  in µs, a whole number of ms
--
-- The zset has one entry for each run that admitted something:
--   score   when, in µs
--   member  <sum>:<cost>[:<skew>][@<score>]
--   sum     all cost ever admitted under this key, this entry included; 16 digits, so that entries
--           of one microsecond sort in their order. Starts again at 1e15, far above any limit, but
--           never between two entries of one microsecond
--   cost    what this run admitted: its costs together
--   skew    µs that the clock had stepped back by then, if it ever did
--   score   repeated with TIMED, so that lookups need not ask for scores. Before version 7.2, Redis
--           takes as long to format one as to find it. An entry without it costs a further command
-- What the window holds is the difference between two sums: its newest entry's, and its oldest's
-- before that one's own cost. No total is stored, so none can disagree with the entries, and the entry
-- whose leaving makes room for a cost is found by bisection. Whatever the limit, a run reads a few
-- entries and removes at most 1,000. A sum grows with each entry, so no two members are equal.
--
-- An entry is in the window until score + window, exclusive: no half-open interval of that length
-- ever holds more than the limit. The key outlives its newest entry by 1 ms at most, and never dies
-- before it: Redis expires a key only after the millisecond that PEXPIRE set has passed.
--
-- A clock that steps back (a correction, a failover to a slower clock) is taken as no time having
-- passed since the newest entry, from which time then runs on: skew is what to add to Redis's clock,
-- and is kept in the newest member. Nothing leaves the window early for it, and nothing stays longer
-- than one window after the first run that sees the step; that run also renews the expiry, which the
-- step had put off. A step forward is time that has passed.
--
-- Under OOM, ZADD fails before anything has been removed that still counts.
--
-- Functions here are few, because Redis creates them anew in each run. tonumber parses a string twice where
-- + 0 does so once.

--#settings TIMED

-- Returns when the entry was made that ZRANGE or ZRANGEBYSCORE has found, its sum, cost and skew; nil
-- if there is none. Without scores in the reply it needs the key.
local function parse(e, key)
  local member = e[1]
  if not member then return nil end
  local sum, cost, skew, at = string.match(member, '^0*(%d+):(%d+):?(%d*)@?(%d*)') -- the embedded Redis reads 010 + 0 as octal
  at = e[2] or at ~= '' and at or redis.call('ZSCORE', key, member)
  return at + 0, sum + 0, cost + 0, skew ~= '' and skew + 0 or 0
end

local function add(key, window, at, sum, cost, skew)
  local member = string.format(skew > 0 and '%016d:%d:%d' or '%016d:%d', sum, cost, skew)
  local score = string.format('%d', at)
  redis.call('ZADD', key, score, TIMED and member .. '@' .. score or member)
  redis.call('PEXPIRE', key, string.format('%d', window / 1000))
end

-- Returns the window at Redis's clock: now, its time; held, the cost that it holds; and unless it is
-- empty, at and sum of its newest entry, and oldest, oldestSum and oldestCost of its oldest.
local function open(key, window, clock)
  local e = TIMED and redis.call('ZRANGE', key, '-1', '-1') or redis.call('ZRANGE', key, '-1', '-1', 'WITHSCORES')
  local at, sum, cost, skew = parse(e, key)
  if at and clock + skew < at then
    skew = at - clock
    add(key, window, at, sum, cost, skew)
    redis.call('ZREM', key, e[1])
  end
  if at and at <= clock + skew - window then
    redis.call('UNLINK', key)
    at = nil
  end
  if not at then
    return { now = clock, skew = 0, held = 0 }
  end
  local now = clock + skew
  local start = string.format('(%d', now - window)
  e = TIMED and redis.call('ZRANGEBYSCORE', key, start, '+inf', 'LIMIT', '0', '1')
    or redis.call('ZRANGEBYSCORE', key, start, '+inf', 'WITHSCORES', 'LIMIT', '0', '1')
  local oldest, oldestSum, oldestCost = parse(e, key)
  return {
    now = now, skew = skew, held = (sum - oldestSum) % 1e15 + oldestCost, at = at, sum = sum,
    oldest = oldest, oldestSum = oldestSum, oldestCost = oldestCost,
  }
end

-- Returns the µs until entries worth need have left. What this run admits leaves together, last.
local function wait(key, window, w, need)
  if need > w.held then return window end
  if need <= w.oldestCost then return w.oldest + window - w.now end
  local function entry(rank)
    rank = string.format('%d', rank)
    return parse(redis.call('ZRANGE', key, rank, rank, 'WITHSCORES'))
  end
  local low, high = redis.call('ZCOUNT', key, '-inf', string.format('%d', w.now - window)) + 1, redis.call('ZCARD', key) - 1
  while low < high do
    local middle = math.floor((low + high) / 2)
    local _, sum = entry(middle)
    if (sum - w.oldestSum) % 1e15 + w.oldestCost >= need then high = middle else low = middle + 1 end
  end
  return entry(low) + window - w.now
end

-- Counts what this run admits, and removes what has left the window, but only once in this much cost:
-- it takes two commands, and no step of the clock brings back what was old at their entry.
local function count(key, window, w, admitted, every)
  local sum = admitted
  if w.at then
    sum = w.sum + admitted
    if sum >= 1e15 and w.now > w.at then sum = sum - 1e15 end
  end
  if admitted > 0 then
    add(key, window, w.now, sum, admitted, w.skew)
  end
  if w.at and (admitted == 0 or sum % every < admitted) then
    local gone = redis.call('ZCOUNT', key, '-inf', string.format('%d', w.now - window))
    if gone > 0 then
      redis.call('ZREMRANGEBYRANK', key, '0', string.format('%d', math.min(gone, 1000) - 1))
    end
  end
end
