-- Reads and writes the stamp of a user's counts by source (sources.lua).

--#include digits.lua insist.lua
--#settings SOURCES_FIELD SOURCES_MARK

-- Returns the field's value for a text. changed is the state's field of that name, in digits.
local function stamped(changed, text)
  return changed .. SOURCES_MARK .. text
end

-- Returns the field's text without its stamp, or false if the stamp does not match the state's field `changed`.
local function validSources(text, changed)
  local stamp = stamped(changed or '0', '')
  return string.sub(text, 1, #stamp) == stamp and string.sub(text, #stamp + 1)
end

-- Stores box.changed, the time of the last change, and any further fields of the state. The counts by source stay
-- valid, so a change that can raise one of them must first set box.sources to false.
local function storeChange(box, ...)
  local time = digits(box.changed)
  if box.sources then
    insist('HSET', box.state, 'changed', time, SOURCES_FIELD, stamped(time, box.sources), ...)
  else
    insist('HSET', box.state, 'changed', time, ...)
  end
end
