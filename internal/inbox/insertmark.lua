--#include digits.lua markrecord.lua

-- Adds a record to list 1 of the marks at a key (flags.lua), after the first n. size is the number of records in that
-- list, and records is the number in all lists. Without life the key keeps its expiry. text is the whole string, if the
-- caller has it.
--
-- A long string gets spare room at its end, so that most records move only the bytes after them. SETRANGE must not
-- make the string longer, because Redis would then reserve as much memory again.
local function insertMark(key, record, n, size, records, life, text)
  local at, used, room = 12 + 8 * n, 12 + 8 * records, ''

  if not text then
    local moved = redis.call('GETRANGE', key, digits(at), digits(used + 7)) or ''
    if at + #moved == used + 8 then
      redis.call('SETRANGE', key, digits(at), record .. string.sub(moved, 1, -9))
      redis.call('SETRANGE', key, '0', bytesOf(size + 1))
      if life then
        redis.call('PEXPIRE', key, life)
      end
      return
    end
    text = redis.call('GET', key)
    room = string.rep('\0', records)
  end

  text = bytesOf(size + 1) .. string.sub(text, 4, at) .. record .. string.sub(text, at + 1, used) .. room
  if life then
    redis.call('SET', key, text, 'PX', life)
  else
    redis.call('SET', key, text, 'KEEPTTL')
  end
end
