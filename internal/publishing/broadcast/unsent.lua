-- Finds the broadcasts that may still have to be sent to some of the users in a topic. An unfinished broadcast is
-- called a job, and each topic has a queue of jobs.
--
-- KEYS  1 dueKey   2 openKey   3 linesKey (keys.go)
-- ARGV  1 the topic
-- Returns 'found', and then the IDs of the jobs in the topic's queue. The IDs of scheduled broadcasts follow, whatever
-- their topics, if they are due now or within the length of one lease. That includes scheduled broadcasts that a node
-- has just claimed, because their due time is the end of the lease. A scheduled broadcast is in no topic's queue until
-- it begins.

--#include clock.lua
--#settings LEASE

local due, open, lines, topic = KEYS[1], KEYS[2], KEYS[3], ARGV[1]

local found = reply('found')
for _, entry in ipairs(redis.call('ZRANGE', lines, '[' .. topic .. '\n', '(' .. topic .. '\v', 'BYLEX')) do
  found[#found + 1] = string.match(entry, '%w+$')
end
for _, id in ipairs(redis.call('ZRANGEBYSCORE', due, '-inf', digits(now + LEASE))) do
  if tonumber(redis.call('ZSCORE', open, id) or 1) == 0 then
    found[#found + 1] = id
  end
end
return found
