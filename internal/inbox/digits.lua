-- A script needs the same ids, times and counts again and again, and formatting one costs nearly as much as a
-- command. A key is the number plus a half, because for a whole one the embedded Redis would make an array of
-- that length.
local texts = { [0.5] = '0', [1.5] = '1', [2.5] = '2' }

-- Returns a whole number as a string. Commands should get strings, because a number costs them more.
local function digits(n)
  local text = texts[n + 0.5]
  if not text then
    text = string.format('%d', n)
    texts[n + 0.5] = text
  end
  return text
end
