-- Returns the source ("flow") of a frame, which is its workspace and kind, as sourceOf in spare.go does. An email-only
-- notification gets another prefix, so that it never matches the source of a whole log (broker/length.lua).
local function flowOf(frame)
  local head = string.sub(frame, 1, string.find(frame, ',"message":', 1, true) + 1)
  local workspace = string.match(head, ',"workspace":"(.-)","') or ''
  local kind = string.match(head, ',"kind":"(.-)","') or ''
  return (string.find(head, ',"inbox":false,', 1, true) and '-' or '=') .. workspace .. '\n' .. kind
end
