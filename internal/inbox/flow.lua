-- Returns the source ("flow") of a notification, which is its workspace and kind. `frame` is the notification's stored
-- JSON. The result is '=<workspace>\n<kind>', like the result of sourceOf in spare.go, except that it begins with '-'
-- for an email-only notification.
--
-- A publish may cut off a log's oldest entries without reading them if all entries have the same source
-- (broker/length.lua). The '-' makes an email-only notification fail that check.
local function flowOf(frame)
  local head = string.sub(frame, 1, string.find(frame, ',"message":', 1, true) + 1)
  local workspace = string.match(head, ',"workspace":"(.-)","') or ''
  local kind = string.match(head, ',"kind":"(.-)","') or ''
  return (string.find(head, ',"inbox":false,', 1, true) and '-' or '=') .. workspace .. '\n' .. kind
end
