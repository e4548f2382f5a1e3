-- Lists a user's entries in the order of their times.
--
-- KEYS  1 the user's hash
-- ARGV  1 id after which to start, '' for the first page   2 maximum entries
--       3 bytes of entries after which no more are read   4 a text that each listed entry must contain, or ''
-- Returns {the id after which the next page starts or '', id, entry, id, entry, …}.
local after, limit, maxBytes, text = ARGV[1], tonumber(ARGV[2]), tonumber(ARGV[3]), ARGV[4]
local MAX_AT_ONCE, LARGE_ENTRY = 50, 64 * 1024

local ids = {}
for _, id in ipairs(redis.call('HKEYS', KEYS[1])) do
  if id > after then
    ids[#ids + 1] = id
  end
end
table.sort(ids)

local answer, read, bytes = {''}, 0, 0
while read < #ids and #answer < 2 * limit and bytes < maxBytes do
  -- Read as many entries as will probably fit, judging by their average size so far.
  local fitting = math.ceil((maxBytes - bytes) / (read > 0 and bytes / read or LARGE_ENTRY))
  local count = math.min(fitting, MAX_AT_ONCE, #ids - read, limit - (#answer - 1) / 2)

  for _, entry in ipairs(redis.call('HMGET', KEYS[1], unpack(ids, read + 1, read + count))) do
    if bytes >= maxBytes then
      break
    end
    read, bytes = read + 1, bytes + #entry
    if string.find(entry, text, 1, true) then
      answer[#answer + 1] = ids[read]
      answer[#answer + 1] = entry
    end
  end
end

answer[1] = read < #ids and ids[read] or ''
return answer
