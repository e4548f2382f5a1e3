-- For the scripts in which each row is a request that succeeds or fails on its own.

--#include steps.lua redisx/lifetime.lua

-- Calls request(n, i) for each row, and returns the reply: the lines so far (start.lua), and a line for each
-- row. request returns that line. For a replay it also returns the key that has told it so, and its lifetime.
local function publishEach(request)
  local before, n, replays = #lines, nil, nil
  for i = 1, rowCount do
    n = rowAt(i, n)
    local ok, line, key, life = pcall(request, n, i)
    lines[before + i] = ok and line or failure(line)
    if key then
      replays = { line = before + i, key = key, life = life, others = replays }
    end
  end
  -- WAIT counts the replicas that have the connection's last write, and since Redis 7.2 all of them if there
  -- was none. So a replay writes too. It does so last, because after a write a full Redis accepts all others.
  while replays do
    local renewed = redis.pcall('PEXPIRE', replays.key, longerLife(replays.key, replays.life))
    if type(renewed) == 'table' then
      lines[replays.line] = failure(renewed)
    end
    replays = replays.others
  end
  return table.concat(lines, '\n')
end
