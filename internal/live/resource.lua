-- What the scripts about one resource's access share.
--
-- KEYS  the update, the grants, the viewers, the viewers' leases, the list, and the IDs of its appends
-- ARGV  1 PUBLISH or SPUBLISH; 2 the resource's channel; then the script's own arguments, and last the users' IDs
--
-- The grants are a sorted set. Its members are hashes, so that an erased user's ID is not left in it. The score of a grant
-- is twice its end in Unix ms, plus one if the user is a viewer. The score of a refusal is minus its end.
--#include common.lua

local updateKey, grantsKey, viewersKey, leasesKey, listKey, idsKey = unpack(KEYS)

local EPOCH = '!epoch' -- its score is the time of the last denial, or of the set's creation, in µs
local EVERYBODY = '!all' -- its score is a refusal for all users

-- Returns the users' IDs, which begin at ARGV[first], and their members in the grants.
local function usersFrom(first)
  local ids, members = {}, {}
  for i = first, #ARGV do
    ids[#ids + 1] = ARGV[i]
    members[#members + 1] = string.sub(redis.sha1hex(ARGV[i]), 1, 24)
  end
  return ids, members
end

-- Returns the epoch, and the score of each member, in which a refusal for everybody is included. What is missing is 0.
local function scoresOf(members)
  local found = redis.call('ZMSCORE', grantsKey, EPOCH, EVERYBODY, unpack(members))
  local everybody, scores = tonumber(found[2] or 0), {}
  for i = 1, #members do
    local own = tonumber(found[i + 2] or 0)
    scores[i] = everybody < -now and math.min(own, everybody) or own
  end
  return tonumber(found[1] or 0), scores
end

-- Returns the arguments of ZADD that give some members the same score.
local function scored(members, score)
  local args, text = {}, int(score)
  for i, member in ipairs(members) do
    args[2 * i - 1], args[2 * i] = text, member
  end
  return args
end

local function announce(text)
  redis.call(ARGV[1], ARGV[2], text)
end
