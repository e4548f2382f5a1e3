-- Removes ids, separated by spaces, from the due zsets of a shard, which are KEYS[2] and KEYS[3].
local function remove(ids)
  for id in string.gmatch(ids, '%S+') do
    if redis.call('ZREM', KEYS[2], id) == 0 then
      redis.call('ZREM', KEYS[3], id)
    end
  end
end
