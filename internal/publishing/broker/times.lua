-- Part of the publish script for groups. A group combines several notifications, called its events, into one inbox
-- item. It stores only some of its events, and merely counts the others, which are called forgotten (hold.lua).
--
-- If a group has a fallback (a message outside the app, such as an email), this file records when its forgotten events
-- were published. If an operator discards the messages from some period, Herald uses these times to subtract that
-- period's events from the group's count.
--
-- The times are stored in one sorted-set member, `members.t` (group.lua). It consists of the letter 't', the ID of the
-- group's first event, and a list of periods ("runs"), oldest first. Each run is
-- ' <kind>,<first time, Unix ms>,<ms until the last time>,<number of events>'.

local MOST_TIME_BYTES = 1200

-- Returns a shorter version of a member 't'. It merges each run into the previous one, if the time between the two is
-- at most the median of all such gaps.
local function mergeRuns(member)
  local runs, gaps = {}, {}
  for kind, from, width, count in string.gmatch(member, ' ([^,]+),(%d+),(%d+),(%d+)') do
    local run = { kind = kind, from = from + 0, upTo = from + width, count = count + 0 }
    run.gap = runs[1] and run.from - runs[#runs].upTo
    gaps[#gaps + 1] = run.gap
    runs[#runs + 1] = run
  end
  table.sort(gaps)

  local median, merged = gaps[math.ceil(#gaps / 2)], {}
  for _, run in ipairs(runs) do
    local into = run.gap and run.gap <= median and merged[#merged]
    if into then
      into.from = math.min(into.from, run.from)
      into.upTo = math.max(into.upTo, run.upTo)
      into.count = into.count + run.count
    else
      merged[#merged + 1] = run
    end
  end

  for i, run in ipairs(merged) do
    merged[i] = string.format(' %s,%d,%d,%d', run.kind, run.from, run.upTo - run.from, run.count)
  end
  return string.match(member, '^%S+') .. table.concat(merged)
end

-- Adds a forgotten event's time to `members.t`. `event` is the event's text in the member 'h' (inbox/earlier.lua), and
-- `frame` contains the event's JSON.
local function noteTime(members, event, frame)
  local head = string.sub(frame, 1, (string.find(frame, ',"message":', 1, true)))
  local published = string.match(head, ',"sentAt":(%d+)') or string.match(head, ',"ts":(%d+)')

  local member = members.t or 't' .. string.sub(members.o, 2)
  if #member > MOST_TIME_BYTES then
    member = mergeRuns(member)
  end
  members.t = member .. ' ' .. (string.match(event, ' (%S+)') or '?') .. ',' .. published .. ',0,1'
end
