-- Returns the source ("flow") of a frame, which is its workspace and kind, in the form that sourceOf in spare.go uses.
-- Unlike sourceOf, it gives an email-only notification the prefix '-' instead of '='. Such a notification therefore
-- never matches the source that is recorded for a log whose entries all have the same source (broker/length.lua).
local function flowOf(frame)
  local head = string.sub(frame, 1, string.find(frame, ',"message":', 1, true) + 1)
  local workspace = string.match(head, ',"workspace":"(.-)","') or ''
  local kind = string.match(head, ',"kind":"(.-)","') or ''
  return (string.find(head, ',"inbox":false,', 1, true) and '-' or '=') .. workspace .. '\n' .. kind
end
