package duration

import (
	"time"

	"herald/internal/base/plural"
)

var spelledUnits = []struct {
	size time.Duration
	name string
}{{Day, "day"}, {time.Hour, "hour"}, {time.Minute, "minute"}, {time.Second, "second"}}

// Spell formats d in the largest unit that divides it, as in "7 days" or "36 hours".
func Spell(d time.Duration) string {
	for _, unit := range spelledUnits {
		if d >= unit.size && d%unit.size == 0 {
			return plural.Count(int64(d/unit.size), unit.name)
		}
	}

	return d.String()
}

// LargestUnit returns the largest unit (a day, an hour, a minute or a second) that is no longer than d. For a d below
// one second, it returns a second.
func LargestUnit(d time.Duration) time.Duration {
	for _, unit := range spelledUnits {
		if d >= unit.size {
			return unit.size
		}
	}

	return time.Second
}
