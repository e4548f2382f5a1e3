-- Reads an entry.
--
-- KEYS[1]  cache:<namespace>:<key>
-- ARGV[1]  optional: 'kept' accepts an entry of any age
--
-- Returns {'fresh' or 'stale', content}, or nil if there is no usable entry.

local e = entry(KEYS[1], clock(), ARGV[1] == 'kept')
return e and {e.state, e.content}
