-- Reports whether a user has an item that was added before a time.
--
-- KEYS  1 items   2 index
-- ARGV  the escaped user, a space, and the time in Unix ms
-- Returns 1 or 0.

--#include index.lua

return earlierItem(ARGV[1]) and 1 or 0
