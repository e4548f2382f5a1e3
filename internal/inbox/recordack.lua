--#include clock.lua steps.lua ranges.lua redisx/lifetime.lua
--#settings LIFETIME KEEP_ACKS ACK_SLACK

local function newestID(op)
  local prefix = string.sub(op.acks, 1, -#'acks' - 1)
  local last = redis.call('HGET', op.state or prefix .. 'state', 'last')
  if not last then
    local newest = redis.call('XREVRANGE', op.log or prefix .. 'log', '+', '-', 'COUNT', '1')[1]
    last = newest and string.match(newest[1], '%d+') or '0'
  end
  return last
end

-- Records any ack, whose device has these steps so far.
local function recordAck(op, steps)
  local reply, upTo, after = op.upTo, op.upTo + 0, (op.after or 0) + 0
  local position, delay = 0, nil
  if steps ~= '' then
    position, delay = string.match(steps, '^(%d+) %d+ (%-?%d+);')
    position = position + 0
  end
  -- Steps show that the user has not been erased since the notification was delivered.
  if op.unchecked or steps == '' or position > upTo then
    local newest = newestID(op)
    local last = newest + 0
    if upTo > last then
      upTo, reply = last, newest
    end
    if position > last then -- see acks.addPosition in ack.go
      position, steps = math.min(last, position + delay), ''
    end
  end
  if upTo <= after or upTo <= position then
    return reply
  end
  if op.hidden or after > position and after > now - LIFETIME then
    addRange(op, after, upTo)
  else
    -- The key outlives the retention by at least ACK_SLACK, so the first step in such a period renews it for all.
    local renewed = steps ~= '' and position + delay >= now - now % ACK_SLACK
    local life = not renewed and longerLife(op.acks, KEEP_ACKS)
    putDevice(op.acks, op.device, newestSteps(step(position, upTo, now) .. steps), life)
  end
  return reply
end
