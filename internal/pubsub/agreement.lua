-- Tells the other nodes of a Redis Cluster what this one hears, or asks for a lease to announce
-- with SPUBLISH. Nodes that hear only PUBLISH and leases exclude each other (agreement.go).
--
-- KEYS  1 hash; node -> "<PLAIN or LEASE> <time in ms when the entry ends> <runs>"
-- ARGV  1 node
--       2 PLAIN: it hears only PUBLISH; LEASE: it asks for a lease; GONE: it stops to hear
--       3 life of PLAIN, ms
--       4 runs: how long the node's SPUBLISH may run after a LEASE was granted, ms
-- Returns {1 if the node has had this entry all the time, 1 if another one is PLAIN, the most
-- runs of another's LEASE, 0 without any}. With the second at 1 a LEASE is not granted.
local t = redis.call('TIME')
local now = t[1] * 1000 + math.floor(t[2] / 1000)
local known, plain, longest, left = 0, 0, 0, 0
local entries, ended = redis.call('HGETALL', KEYS[1]), {}
for i = 1, #entries, 2 do
  local kind, ends, runs = string.match(entries[i + 1], '(%a+) (%d+) (%d+)')
  if not kind or tonumber(ends) < now then
    ended[entries[i]] = true
  elseif entries[i] == ARGV[1] then
    known, left = kind == ARGV[2] and 1 or 0, ends - now
  elseif kind == 'PLAIN' then
    plain = 1
  else
    longest = math.max(longest, tonumber(runs))
  end
end
if ARGV[2] == 'GONE' then
  ended[ARGV[1]] = true
elseif ARGV[2] == 'PLAIN' and (known == 0 or left <= ARGV[3] / 2) -- an idle node writes nothing
    or ARGV[2] == 'LEASE' and plain == 0 then -- a refused node's last LEASE stays until it ends
  ended[ARGV[1]] = nil
  local ends = now + (ARGV[2] == 'PLAIN' and ARGV[3] or ARGV[4])
  redis.call('HSET', KEYS[1], ARGV[1], string.format('%s %d %s', ARGV[2], ends, ARGV[4]))
  redis.call('PEXPIRE', KEYS[1], ARGV[3])
end
-- Last, and in one command: while its slot migrates, a script cannot use a key that it has emptied.
local nodes = {}
for node in pairs(ended) do
  nodes[#nodes + 1] = node
end
if nodes[1] then
  redis.call('HDEL', KEYS[1], unpack(nodes))
end
return { known, plain, longest }
