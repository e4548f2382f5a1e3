-- Runs the commands of read.lua on a key that is no session, to find out whether Redis permits them. For such a key,
-- read.lua itself would stop after the first one.
--
-- KEYS[1]  a key under the sessions' prefix
-- ARGV[1]  1 if sessions are extended on use, and otherwise 0
--
-- Returns 1.

for _, command in ipairs({ 'TYPE', 'STRLEN', 'PTTL', 'GET' }) do
  redis.call(command, KEYS[1])
end

redis.call('TIME')

if ARGV[1] == '1' then
  redis.call('PEXPIRE', KEYS[1], 1)
end

return 1
