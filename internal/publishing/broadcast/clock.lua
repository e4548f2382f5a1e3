--#include inbox/clock.lua

local function digits(n) return string.format('%d', n) end

-- Returns a reply as eval in scripts.go reads it.
local function reply(verdict, ...) return { verdict, digits(now), ... } end
