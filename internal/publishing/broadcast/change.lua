-- Edits or recalls a broadcast. The copies follow: by its job, or for one to everyone at each user's next
-- contact.
--
-- KEYS  as in queue.lua
-- ARGV  1 its id
--       2 the new message, or '' to recall it
--       3 for a recall, 'event' to remove only this event from a group, or 'group' to remove the whole group
--       4 the new message's title
-- Returns 'changed' with its mode and revision, 'recalled' for an edit that comes too late, or 'missing'.

--#include queue.lua
--#settings CHANNEL TOPICS

local message, j = ARGV[2], load()

if not j.mode then
  return reply('missing')
elseif j.recalled and message ~= '' then
  return reply('recalled')
elseif j.recalled then
  return reply('changed', j.mode, j.rev)
end

if message ~= '' then
  redis.call('HSET', job, 'message', message, 'title', ARGV[4])
else
  redis.call('HDEL', job, 'message', 'title') -- after this write a full Redis accepts the others
  -- Release 0.13.0 takes any value of 'only' for 'event', so a whole group has a field of its own.
  redis.call('HSET', job, 'recalled', digits(now), ARGV[3] == 'group' and 'whole' or 'only', ARGV[3])
end
if not j.begun then -- there are no copies
  if message == '' then
    redis.call('ZREM', live, id)
    finish(j)
  end
  return reply('changed', j.mode, j.rev)
end

local rev = digits(j.rev + 1)
redis.call('HSET', job, 'rev', rev)
if j.mode == TOPICS then
  redis.call('HDEL', job, 'finished')
  if not redis.call('ZSCORE', open, id) then
    enqueue()
  end
  redis.call('ZADD', due, 'NX', digits(now), id)
else
  redis.call('HSET', job, 'applied', rev)
  redis.call('PUBLISH', CHANNEL, '')
end
return reply('changed', j.mode, rev)
