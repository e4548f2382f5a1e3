-- For assembled scripts, not for single files:
--   go run ./cmd/gateway script broker/publish | luacheck -
std = 'lua51'
read_globals = { 'redis', 'cjson', 'KEYS', 'ARGV' }
codes = true
max_line_length = false
ignore = {
  '211', -- unused variable or function: a script need not use all that it includes
  '221', '311', '321', -- a setting may leave out the block that sets or reads a variable
  '42.', '43.', -- shadowing: a function may name a parameter like an argument of the script that includes it
}
