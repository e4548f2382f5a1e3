--#include start.lua steps.lua

local findCopy, recordCopy, sharedTail
if options > 3 then
  --#include copy.lua
  findCopy, recordCopy = copied, noteCopy
end

-- Publishes a request of count notifications, once for each guard. role, kind and here are the marks of
-- the first one. After an error nothing is stored. Returns a line, and for a replay the record and its
-- lifetime:
--
--   <outcome> <number> … <online>   a pair for each notification, and a '1' or '0' for each user. An outcome
--                                   is the new id, or 0 for EPHEMERAL, with the number of subscriptions that
--                                   Redis announced it to, UNANNOUNCED or QUIETLY; or SKIPPED with the reason
--   REPLAY <word> <the first line>  the record exists, or the copy was made before
--   MISMATCH                        the record belongs to another request
--   LEFT_OUT                        there is no ticket, or a copy's condition is missing
local function publish(first, count, role, kind, here)
  --#settings RECORD TICKET COPY
  local k, a = keysEach * (first - 1) + firstLog, argsEach * (first - 1) + 5
  local tail, guard, value, life = ARGV[a + 1], nil, nil, nil
  if role >= TICKET then
    --#settings RECORD_LIFE COMMIT_LIFE REPLAY MISMATCH LEFT_OUT
    guard, value, life = KEYS[k - 1], ARGV[a + 2], role > COPY and (role == RECORD and RECORD_LIFE or COMMIT_LIFE)
    if role == COPY then
      tail = tail ~= '' and tail or sharedTail
      sharedTail = tail
      local line, renewed = findCopy(guard, value, KEYS[k - 2])
      if line then
        return line, renewed and guard, renewed
      end
    elseif not life then
      if redis.call('HEXISTS', guard, value) == 0 then
        return LEFT_OUT
      end
    elseif redis.call('EXISTS', guard) == 1 then
      local record = redis.call('HMGET', guard, 'print', 'answer', 'online')
      if record[1] ~= value then
        return MISMATCH
      end
      return REPLAY .. ' ' .. record[2] .. ' ' .. (record[3] or ''), guard, life
    end
  end

  local outcome, number, online, last
  if count == 1 then
    local frame
    kind, outcome, frame, last = store(k, a, kind, tail)
    number, online = announce(k, a, kind, here, outcome, frame, last)
    if shorten and last then
      pcall(shorten, k)
    end
  else
    --#include several.lua
    outcome, number, online = publishSeveral(first, count, k, a)
  end

  if life then
    redis.pcall('HSET', guard, 'print', value, 'answer', '0 ' .. outcome .. ' ' .. number, 'online', online) -- releases skip a word
    redis.pcall('PEXPIRE', guard, life)
  elseif role == COPY then
    recordCopy(guard, value, outcome, number, last)
  elseif guard then
    redis.call('HDEL', guard, value) -- last, so that a rejected append keeps the ticket
  end
  return outcome .. ' ' .. number .. ' ' .. online
end
