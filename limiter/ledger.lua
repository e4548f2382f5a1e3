-- The blocks of permits that nodes have reserved in a window. Package internal/permits explains the bounds.
--
-- The ledger lists them. It is the window's newest entry, and moves up whenever another is added:
--   member  <sum>:<cost>:<skew>:<id>,<permits>,<ends>;...
--   cost    the permits of all blocks; sum includes them
--   ends    the window's time, in µs, from which nobody spends the block
-- A block stays in the list until it is returned, or else until ends + window. What was spent of a returned
-- block becomes an ordinary entry at that moment. So no sum of an ordinary entry has to be corrected, no entry
-- is in the future, and there is no second key that a slot migration could separate from the first.
--
-- A script that knows no ledger reads it as an ordinary entry, so it counts every block. It adds its own
-- entries above, which buries the ledger until the next run that reserves or returns.
--
-- A new ledger is written before the old one is removed. So a full Redis rejects the run before anything has
-- changed, and the key is never empty in between, which a migrating slot would not allow.

--#include window.lua
--#settings LIFE

local SHARE = 200      -- the blocks together hold at most limit / SHARE
local FAR = 0.9        -- no block takes the window above this part of the limit
local SMALLEST = 4     -- permits that are worth a block
local MOST = 256       -- blocks in the list
local DEPTH = 2000     -- entries that are searched for a buried ledger

local stored = { cost = 0, list = '' } -- the ledger in Redis, and its member if there is one
local blocks, reserved = {}, 0         -- what this run leaves in the list, and their permits

local function store(key, window, at, sum, cost, skew, list)
  local member = cost > 0 and string.format('%016d:%d:%d:', sum, cost, skew) .. list
  if member then
    redis.call('ZADD', key, string.format('%d', at), member)
    redis.call('PEXPIRE', key, string.format('%d', (window + LIFE) / 1000))
  end
  if stored.member and stored.member ~= member then redis.call('ZREM', key, stored.member) end
  stored = { member = member, cost = cost, list = list }
end

-- Reads the ledger, and makes it the newest entry of the window, so that open neither removes nor rewrites it.
local function raise(key, window, clock, search)
  local newest = redis.call('ZRANGE', key, '-1', '-1', 'WITHSCORES')
  local at, sum, _, skew = parse(newest)
  local members = { newest[1] }
  if search and at and not string.find(newest[1], ',', 1, true) then
    members = redis.call('ZREVRANGE', key, '0', string.format('%d', DEPTH - 1))
  end
  for depth, member in ipairs(members) do
    if string.find(member, ',', 1, true) then
      local cost, list = string.match(member, '^%d+:(%d+):%d+:(.+)')
      stored = { member = member, cost = cost + 0, list = list }
      if depth > 1 or clock + skew < at or at <= clock + skew - window then
        skew = math.max(skew, at - clock)
        store(key, window, clock + skew, sum, stored.cost, skew, list)
      end
      for i = depth - 1, 1, -1 do -- these were above it, and their sums included it
        local score, above, own, stepped = parse({ members[i], redis.call('ZSCORE', key, members[i]) })
        redis.call('ZREM', key, members[i])
        redis.call('ZADD', key, string.format('%d', score),
          string.format(stepped > 0 and '%016d:%d:%d' or '%016d:%d', (above - stored.cost) % 1e15, own, stepped))
      end
      return
    end
  end
end

-- Takes the ledger out of w, and drops the blocks that are returned or no longer count. Returns what was spent
-- of the returned ones. A block that is not in the list is ignored, so it is returned only once.
local function settle(window, w, returns)
  if stored.member then
    w.held, w.sum = w.held - stored.cost, w.sum - stored.cost
    if w.held == 0 then w.oldest = nil end
  end
  local returned, spent = {}, 0
  for id, n in string.gmatch(returns, '(%w+):(%d+)') do returned[id] = n + 0 end
  for block, id, permits, ends in string.gmatch(stored.list, '((%w+),(%d+),(%d+))') do
    if w.now < ends + window then
      if returned[id] then
        spent = spent + returned[id]
      else
        blocks[#blocks + 1], reserved = block, reserved + permits
      end
    end
  end
  return spent
end

-- Adds a block of at most want permits, and returns their number. It takes half of what the other blocks have
-- left, so that the next node gets one too.
local function reserve(limit, w, held, id, want)
  local permits = math.floor(math.min(want, (limit / SHARE - reserved) / 2, limit * FAR - held))
  if permits < SMALLEST or #blocks >= MOST then return 0 end
  blocks[#blocks + 1], reserved = string.format('%s,%d,%d', id, permits, w.now + LIFE), reserved + permits
  return permits
end

-- Writes the ledger above what this run has admitted.
local function carry(key, window, w, admitted)
  local list = table.concat(blocks, ';')
  if admitted > 0 or list ~= stored.list then
    store(key, window, w.now, (w.sum or 0) + admitted + reserved, reserved, w.skew, list)
  end
end
