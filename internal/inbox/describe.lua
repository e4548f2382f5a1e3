-- Reads a notification and who has it.

--#include inbox.lua edits.lua
--#settings REACHED RUN
--#keys reads acks ranges

-- Appends the names and values that say what each of the user's devices has read and acknowledged.
local function addDevices(op, reply)
  for kind, key in pairs({ r = op.reads, a = op.acks, p = op.ranges }) do
    local devices = redis.call('HGETALL', key)
    for i = 1, #devices, 2 do
      reply[#reply + 1], reply[#reply + 2] = kind .. devices[i], devices[i + 1]
    end
  end
end

-- Returns {frame, '1' if it is read, '1' if it is archived, '1' if it is seen, the ms until it expires or
-- '0' for never, the user's newest id, name, value, …}, or {} if there is no such notification. The names
-- are 'r', 'a' or 'p' and a field of reads, acks or ranges, and 's' and 'd' for the records and runs
-- of reached.lua. A caller that describes several notifications passes the open inbox, and calls addDevices itself.
local function describe(op, id, opened)
  local box = opened or openInbox(op)
  local frame, ends, bell = frameOf(box, id)
  if not frame then
    return {}
  end
  local read, archived = standing(box, id, markOf(box, id))
  local seen = bell and id <= math.max(box.read, box.seen)
  local left = ends > 0 and ends - now or 0
  local reply = { frame, bell and read and '1' or '0', archived and '1' or '0', seen and '1' or '0', digits(left), digits(box.last) }
  local function add(name, value)
    reply[#reply + 1], reply[#reply + 2] = name, value
  end
  if bell and not opened then
    addDevices(op, reply)
  end
  local anySent = false
  for _, member in ipairs(redis.call('ZRANGEBYSCORE', box.changes, span(REACHED, id, id))) do
    add('s', member)
    anySent = anySent or string.find(member, '"outcome":"sent"', 1, true)
  end
  if anySent then
    for _, member in ipairs(redis.call('ZRANGEBYSCORE', box.changes, span(RUN, id))) do
      add('d', member)
    end
  end
  return reply
end
