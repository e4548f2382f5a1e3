-- Runs a command on a key with a list of arguments, 1,000 at a time, because unpack fails for a long list. It does
-- nothing if the list is empty. The number is even, so pairs of arguments stay together.
local function callInChunks(command, key, arguments)
  for first = 1, #arguments, 1000 do
    redis.call(command, key, unpack(arguments, first, math.min(first + 999, #arguments)))
  end
end
