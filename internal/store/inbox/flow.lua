-- Names a frame's flow as flowOf in spare.go does.
local function flowOf(frame)
  local head = string.sub(frame, 1, string.find(frame, ',"message":', 1, true) + 1)
  local workspace = string.match(head, ',"workspace":"(.-)","') or ''
  local kind = string.match(head, ',"kind":"(.-)","') or ''
  return '=' .. workspace .. '\n' .. kind
end
