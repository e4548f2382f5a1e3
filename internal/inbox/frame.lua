-- Reads and writes the frames in a log. A stored frame has three parts:
--
--   head     type, id, prev, ts, and after an update rev; release 0.2.0 needs exactly this order
--   details  the other fields of the notification, which scripts copy unchanged
--   message  the publisher's JSON. It is copied as it is: it can be large, and cjson would alter it

--#settings STORED_HEAD STORED_PREV STORED_TS

local MESSAGE = ',"message":' -- cannot occur inside a JSON string, where quotes are escaped

-- Returns the fields of the head and the details by name, and the frame up to its message.
local function fieldsOf(frame)
  local envelope = string.sub(frame, 1, string.find(frame, MESSAGE, 1, true) - 1)
  return cjson.decode(envelope .. '}'), envelope
end

local function headOf(fields)
  local head = string.format('%s%d%s%d%s%d', STORED_HEAD, fields.id, STORED_PREV, fields.prev, STORED_TS, fields.ts)
  return fields.rev and string.format('%s,"rev":%d', head, fields.rev) or head
end

-- Returns the frame that announces an update. rest is the details and the message.
local function updateFrame(id, rev, ts, rest)
  return string.format('{"type":"update","id":%d,"rev":%d,"ts":%d', id, rev, ts) .. rest
end
