-- Runs a command whose last argument is a lifetime in ms, such as PEXPIRE. If the key already has a longer life, it
-- uses that instead (lifetime.lua).
--
-- KEYS  1 the command's key
-- ARGV  the command and its arguments
-- Returns the command's reply.

--#include lifetime.lua

local command = { unpack(ARGV) }
command[#command] = longerLife(KEYS[1], command[#command])
return redis.pcall(unpack(command))
