-- Records how far a group's message has got on a channel (plans.lua). id is the group's origin, and step one of:
--
--   wait     value is '<planner> <code>'
--   lock     value is the holder. It does nothing if a message was about the item upTo or a later one
--   unlock   value is the holder, whose message will be retried
--   end      likewise, but it will not. Unless upTo is 0, the message of planner was about that item
--   skip     only does the following
--
-- ended has the events that are no longer owed on the channel, and passed those that the message has left out, as
-- withState takes them (owed.lua). window is that of the digest that has listed the former, or 0.
--
-- Returns {'covered'} or {'busy'} if there is no lock to be had, otherwise {'ok'}.

--#include plans.lua owed.lua
--#settings PLANS WIDTH
--#fields id:number channel step value planner upTo:number ended passed window

local LOCK_LIFE = 120000 -- ms; longer than any attempt. A holder that was interrupted need not wait for it

local op = rowAt(1)
if not redis.call('ZSCORE', op.changes, 'o' .. digits(op.id)) then -- the group is gone, or its user
  return { 'ok' }
end
local name, members, values = digits(op.id) .. ' ' .. op.channel .. ' ', {}, {}
for _, member in ipairs(plansOf(op, op.id)) do
  if string.sub(member, 3, 2 + #name) == name then
    local letter = string.sub(member, 2, 2)
    members[letter], values[letter] = member, string.sub(member, 3 + #name)
  end
end

local function set(letter, value)
  redis.call('ZREM', op.changes, members[letter] or '') -- a full Redis accepts ZADD only after a deletion
  if value then
    redis.call('ZADD', op.changes, digits(PLANS * WIDTH + op.id), '1' .. letter .. name .. value)
  end
end

local sentUpTo = string.match(values.s or '0', '%d+$') + 0
local holder, expires = string.match(values.l or '', '^(%S+) (%d+)')
if op.step == 'wait' then
  set('w', op.value)
elseif op.step == 'lock' then
  if sentUpTo >= op.upTo then
    return { 'covered' }
  elseif holder and holder ~= op.value and now < expires + 0 then
    return { 'busy' }
  end
  set('l', op.value .. ' ' .. digits(now + LOCK_LIFE))
elseif op.step ~= 'skip' then
  if holder == op.value then
    set('l', nil)
  end
  if op.step == 'end' then
    set('w', nil)
    if op.upTo > sentUpTo then
      set('s', op.planner .. ' ' .. digits(op.upTo))
      if members.w then -- an urgent event may have given the message a second entry
        set('b', op.value)
      end
    end
  end
end

local function ended() return op.window ~= '0' and op.channel .. '@' .. op.window .. ';' or '' end

local function passed(window) return op.channel .. window .. '?,' end

if op.ended ~= '' then
  rewriteEvents(op.changes, digits(op.id), function(event)
    return withState(withState(event, op.ended, op.channel, ended), op.passed, op.channel, passed)
  end)
end
return { 'ok' }
