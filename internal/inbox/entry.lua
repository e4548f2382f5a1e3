-- An entry of a log (Keys.Log), as XRANGE returns it, is {'<id>-0', fields}. These are the indexes of
-- the values in fields. ENDS is missing in entries that release 0.2.0 wrote without a ttl.
local FRAME, NUMBER, ENDS = 2, 4, 6
