-- Runs the operations of many users in one script, so that Redis sets up the Lua once (batch.go). A row is one
-- operation, called op in the functions. operation.go supplies the keys and fields that the files name.

--#settings FAILED

-- Calls operation(op) for each row. Returns their replies with tabs between them. One that has failed has FAILED
-- and its error. If all fail, so does the script: the client then gets Redis's own error.
local function runEach(operation)
  local op = rowAt(1)
  if rowCount == 1 then
    return operation(op)
  end
  local replies, failures = {}, 0
  for i = 1, rowCount do
    local ok, reply
    if failures < rowCount - 1 then
      ok, reply = pcall(operation, rowAt(i, op))
    else
      ok, reply = true, operation(rowAt(i, op))
    end
    if not ok then
      local text = string.gsub(tostring(type(reply) == 'table' and reply.err or reply), '%c', ' ')
      local readOnly = string.match(text, 'READONLY .*')
      if readOnly then -- nothing was written, and the client must see this error to reconnect
        return redis.error_reply(readOnly)
      end
      failures, reply = failures + 1, FAILED .. text
    end
    replies[i] = reply
  end
  return table.concat(replies, '\t')
end
