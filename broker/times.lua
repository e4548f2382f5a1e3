-- Keeps when the events that a group has forgotten were published, so that a discard's span can be taken out of its
-- count. The member 't' has the group's origin, and then runs, oldest first: ' <kind>,<first ms>,<ms to the last>,<count>'.
-- When there are too many, those of a kind that are closest become one.

local MOST_TIME_BYTES = 1200

local function mergeRuns(member)
  local runs, gaps, lastOfKind = {}, {}, {}
  for kind, from, width, count in string.gmatch(member, ' ([^,]+),(%d+),(%d+),(%d+)') do
    local run = { kind = kind, from = from + 0, upTo = from + width, count = count + 0 }
    run.gap = lastOfKind[kind] and run.from - lastOfKind[kind].upTo
    gaps[#gaps + 1] = run.gap
    runs[#runs + 1] = run
    lastOfKind[kind] = run
  end
  table.sort(gaps)

  local median, merged, open = gaps[math.ceil(#gaps / 2)], {}, {}
  for _, run in ipairs(runs) do
    local into = run.gap and run.gap <= median and open[run.kind]
    if into then
      into.from = math.min(into.from, run.from)
      into.upTo = math.max(into.upTo, run.upTo)
      into.count = into.count + run.count
    else
      merged[#merged + 1] = run
      open[run.kind] = run
    end
  end

  for i, run in ipairs(merged) do
    merged[i] = string.format(' %s,%d,%d,%d', run.kind, run.from, run.upTo - run.from, run.count)
  end
  return string.match(member, '^%S+') .. table.concat(merged)
end

-- Adds an event, as the member 'h' has it, with its frame.
local function noteTime(members, event, frame)
  local head = string.sub(frame, 1, (string.find(frame, ',"message":', 1, true)))
  local published = string.match(head, ',"sentAt":(%d+)') or string.match(head, ',"ts":(%d+)')

  local member = members.t or 't' .. string.sub(members.o, 2)
  if #member > MOST_TIME_BYTES then
    member = mergeRuns(member)
  end
  if #member <= MOST_TIME_BYTES then -- or it has too many kinds
    members.t = member .. ' ' .. (string.match(event, ' (%S+)') or '?') .. ',' .. published .. ',0,1'
  end
end
