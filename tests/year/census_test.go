package year

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"herald/internal/redis/keyschema"
	"herald/internal/testing/await"
)

// logoutFamily has the marks that never expire. Each erased user leaves one, of at most logoutBytes.
const (
	logoutFamily = "logout2:{<slot tag>}:<hash>"
	logoutBytes  = 64
)

// beatsFamily has an entry of at most beatBytes for each node that has run. It is trimmed only above 1,000 nodes, which a
// test of the package redisinfo shows.
const (
	beatsFamily = "herald:beats1:{<number>}"
	beatBytes   = 40
)

// census is what Redis holds on one morning. The maps are in bytes, by family.
type census struct {
	day, users, notifications int

	memory  map[string]int
	content map[string]int // names, fields and values; unlike memory, it does not move in the allocator's steps
}

const measureKey = `
local function size(value)
  if type(value) ~= 'table' then return #value end
  local sum = 0
  for _, part in ipairs(value) do sum = sum + size(part) end
  return sum
end

local key = KEYS[1]
local kind = redis.call('TYPE', key).ok
if kind == 'none' then return {0, 0} end

local reads = {
  string = {'GET', key}, hash = {'HGETALL', key}, set = {'SMEMBERS', key}, list = {'LRANGE', key, 0, -1},
  zset = {'ZRANGE', key, 0, -1, 'WITHSCORES'}, stream = {'XRANGE', key, '-', '+'},
}
return {redis.call('MEMORY', 'USAGE', key, 'SAMPLES', 0), #key + size(redis.call(unpack(reads[kind])))}`

func (y *year) takeCensus(all families) census {
	c := census{day: y.day, memory: map[string]int{}, content: map[string]int{}}
	for _, u := range y.everyone() {
		c.users++
		c.notifications += len(u.inbox.Entries)
	}

	for _, primary := range y.primaries {
		keys, err := primary.Keys(y.t.Context(), "*").Result()
		must(y.t, err)

		for _, key := range keys {
			sizes, err := primary.Eval(y.t.Context(), measureKey, []string{key}).Int64Slice()
			must(y.t, err)

			name := y.familyOf(all, key)
			c.memory[name] += int(sizes[0])
			c.content[name] += int(sizes[1])
		}
	}

	return c
}

// checkGrowth returns today's census. It repeats the count for a while, because work in progress has keys too.
func (y *year) checkGrowth(all families, steady census) (today census) {
	await.Within(time.Minute, func() bool {
		today = y.takeCensus(all)
		return len(today.grownSince(steady)) == 0
	})

	if steady.users != today.users {
		y.t.Errorf("the number of users went from %d to %d", steady.users, today.users)
	}
	if bytes := today.content[logoutFamily]; bytes > y.erasures*logoutBytes {
		y.t.Errorf("%d erasures have left %d bytes of logouts", y.erasures, bytes)
	}
	if bytes := today.content[beatsFamily]; bytes > y.starts*len(y.primaries)*beatBytes {
		y.t.Errorf("%d nodes have left %d bytes of beats", y.starts, bytes)
	}
	for _, name := range today.grownSince(steady) {
		y.t.Errorf("%s grows: %d bytes of content on day %d, %d on day %d", name, steady.content[name], steady.day, today.content[name], today.day)
	}

	return today
}

// grownSince returns names of families. What is never removed grows by 60% from steadyDay to lastDay. The margin is
// for keys that are compacted now and then.
func (c census) grownSince(earlier census) (names []string) {
	for name, after := range c.content {
		before := earlier.content[name]
		if name != indexFamily && name != logoutFamily && name != beatsFamily && after > before+before/5+256 {
			names = append(names, name)
		}
	}

	slices.Sort(names)
	return names
}

func table(all families, counts []census) string {
	var text strings.Builder
	row := func(name string, value func(census) int) {
		fmt.Fprintf(&text, "%-60s", name)
		for _, c := range counts {
			fmt.Fprintf(&text, "%10d", value(c))
		}
		text.WriteString("\n")
	}

	row("day", func(c census) int { return c.day })
	row("users", func(c census) int { return c.users })
	row("notifications", func(c census) int { return c.notifications })
	row("bytes of memory", func(c census) (sum int) {
		for _, bytes := range c.memory {
			sum += bytes
		}
		return sum
	})

	var unseen []string
	for _, f := range keyschema.All() {
		if all[f.Name] {
			row("  "+f.Name, func(c census) int { return c.memory[f.Name] })
		} else {
			unseen = append(unseen, f.Name)
		}
	}

	return text.String() + "unused, or too brief to be seen: " + strings.Join(unseen, ", ")
}
