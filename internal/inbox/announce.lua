-- How a script reaches the nodes.

--#include nodes.lua

-- Announces a frame on the user's sharded channel, if at least as many nodes have subscribed to it at this
-- server as hold a connection of the user (nodesOf). Returns the number of subscriptions, or nil:
-- the caller must PUBLISH. Then a node has not subscribed here yet, because the slot has just
-- come or a connection was lost; or the server has no sharded pub/sub.
--
-- hasID says that the frame is a stored notification. Nodes drop a second copy of it, so the subscriptions need
-- not be counted in advance.
local function announceHere(channel, frame, nodes, hasID)
  if not hasID and (redis.pcall('PUBSUB', 'SHARDNUMSUB', channel)[2] or -1) < nodes then
    return nil
  end
  local heard = redis.pcall('SPUBLISH', channel, frame)
  return type(heard) == 'number' and heard >= nodes and heard or nil
end
