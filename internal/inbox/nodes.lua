-- Returns the number of nodes that hold a connection of a user. key is the user's presence:
-- node -> "<connections> <Unix ms when the lease expires>". A dead node's lease may be there
-- still, while another node keeps the key alive. ts is the time in ms, as text. An error
-- counts as no node, because it must not fail a notification that is already stored.
local function nodesOf(key, ts)
  local leases, n = redis.pcall('HVALS', key), 0
  for i = 1, #leases do
    if string.sub(leases[i], -#ts) > ts then
      n = n + 1
    end
  end
  return n
end
