-- Records that a device has acknowledged the notifications after the id after, up to upTo.
--
--   unchecked  upTo may exceed the newest id
--   hidden     the page is hidden
--
-- The reply to an ack (batch.lua) is upTo, or the user's newest id if that is lower.
--
-- In acks, a device has everything up to its newest step, which is how release 0.2.0 reads it. Any
-- other ack goes to ranges (ranges.lua).
--
-- Most acks use no key but acks. A single server needs no declaration of the others, which would cost every ack.

--#include batch.lua clock.lua
--#settings ACK_SLACK STEP_BYTES
--#keys acks
--#keys state log if CLUSTERED
--#fields device upTo after? hidden:bool? unchecked:bool?
--#defer recordAck recordack.lua

return runEach(function(op)
  local steps = redis.call('HGET', op.acks, op.device) or ''

  -- The usual ack continues where the device's last one ended. If that one has renewed the key, it only adds a step.
  -- It must store the same as recordAck, which TestTheAckShortcutChangesNoResult checks.
  local position, delay = string.match(steps, '^(%d+) %d+ (%-?%d+);')
  if op.after and op.after == position and not op.hidden and not op.unchecked then
    local from, upTo = position + 0, op.upTo + 0
    if upTo > from and from + delay >= now - now % ACK_SLACK then
      local text = string.format('%s %d %d;', op.upTo, upTo - from, now - upTo) .. steps
      if #text > STEP_BYTES then
        text = string.sub(text, 1, STEP_BYTES)
      end
      if redis.pcall('HSET', op.acks, op.device, text) == 0 then
        return op.upTo
      end
    end
  end
  return recordAck(op, steps)
end)
