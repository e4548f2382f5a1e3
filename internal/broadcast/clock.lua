local clock = redis.call('TIME')
local now = clock[1] * 1000 + math.floor(clock[2] / 1000)

local function digits(n) return string.format('%d', n) end

-- Returns a reply as eval in scripts.go reads it.
local function reply(verdict, ...) return { verdict, digits(now), ... } end
