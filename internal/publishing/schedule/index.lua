-- Remembers for a user that the record of a request names them.
--
-- KEYS  1 the user's records
-- ARGV  1 the record's key  2 lifetime in ms

--#include entries.lua

index(KEYS[1], ARGV[1], ARGV[2])
return 1
