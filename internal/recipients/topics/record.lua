-- Records that a topic is being deleted (deletion.go). The topic's broadcasts may still need to know which users were
-- its members. In that case, the script keeps the set of members under a new name, as a "snapshot". It records nothing
-- if the topic has neither members nor an unfinished broadcast.
--
-- KEYS  1 the topic's members   2 the topic's deletions   3 the snapshot
-- ARGV  1 the time of the deletion, Unix ms
--       2 the life of the record and the snapshot, ms
--       3 the deletion's record, without its last field, which is the number of members in the snapshot
--       4 '1' if a snapshot is needed
--       5 '0' if the topic has no unfinished broadcast
-- Returns how many members the topic had.
local members, deletions, snapshot = KEYS[1], KEYS[2], KEYS[3]
local at, life, needsSnapshot = ARGV[1] + 0, ARGV[2], ARGV[4] == '1'

local count = redis.call('ZCARD', members)
if count == 0 and ARGV[5] == '0' then
  return 0
end

-- This removes nothing. A full Redis accepts the following writes only after a deletion.
redis.call('ZREM', deletions, '')

local saved = needsSnapshot and count or 0
if saved > 0 then
  redis.call('RENAME', members, snapshot)
  redis.call('PEXPIRE', snapshot, life)
end

-- Give the new record the highest score, even if its time `at` is earlier than the previous record's. That keeps the
-- records in the order in which their snapshots were made.
local newest = redis.call('ZRANGE', deletions, -1, -1, 'WITHSCORES')
local score = math.max(at, (newest[2] or 0) + 0.002)
redis.call('ZADD', deletions, string.format('%.3f', score), string.format('%s %d', ARGV[3], saved))

-- If neither this deletion nor the previous one needs a snapshot, the previous record adds no information. Removing it
-- means that an app can empty a topic again and again without using more memory.
if not needsSnapshot and string.find(newest[1] or '', ' 0 false 0$') then
  redis.call('ZREM', deletions, newest[1])
end

for _, record in ipairs(redis.call('ZRANGE', deletions, 0, 7)) do
  if string.match(record, '^%d+') + 0 < at then
    redis.call('ZREM', deletions, record)
  end
end

if redis.call('PTTL', deletions) < life + 0 then
  redis.call('PEXPIRE', deletions, life)
end
return count
