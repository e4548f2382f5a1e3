package recipients

import (
	"cmp"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"time"
	_ "time/tzdata" // time zones without the host's database

	"herald/internal/base/recent"
)

const day = 24 * 60 // minutes

var (
	errTimeOfDay = errors.New("must be a time of day such as 22:00")
	errZone      = errors.New("timezone must be an IANA name such as Europe/Berlin, or an offset such as +02:00")

	spaces = strings.NewReplacer(" ", "", "\u00a0", "", "\u202f", "") // locales put the last two before AM
	offset = regexp.MustCompile(`^(?:UTC|GMT)?([+-])(0?\d|1[0-4])(?::?([0-5]\d))?$`)
	word   = regexp.MustCompile(`[a-z]+`)
)

// minuteOfDay reads a time from 00:00 to 24:00. Seconds are rounded up, so 23:59:59 is the end of the day.
func minuteOfDay(s string) (int, error) {
	s = strings.ToUpper(spaces.Replace(s))
	if rest, ok := strings.CutPrefix(s, "24:00"); ok && strings.Trim(rest, ":.0") == "" {
		return day, nil
	}
	for _, layout := range []string{"15:04", "15:04:05", "3:04PM", "3:04:05PM", "3PM"} {
		if t, err := time.Parse(layout, s); err == nil {
			return 60*t.Hour() + t.Minute() + min(t.Second(), 1), nil
		}
	}
	return 0, errTimeOfDay
}

func clockText(minute int) string { return fmt.Sprintf("%02d:%02d", minute/60, minute%60) }

// zoneName returns the spelling of a time zone that location knows.
func zoneName(name string) (string, error) {
	name = strings.TrimSpace(name)
	if strings.EqualFold(name, "Z") {
		name = "UTC"
	}
	title := word.ReplaceAllStringFunc(strings.ToLower(name), func(w string) string { return strings.ToUpper(w[:1]) + w[1:] })
	for _, spelling := range []string{name, strings.ToUpper(name), title} {
		if _, err := location(spelling); err == nil {
			return spelling, nil
		}
	}
	return "", fmt.Errorf("%w, not %.40q", errZone, name)
}

// locations caches time zones by name, because loading one is slow.
var locations = recent.Map[string, *time.Location]{Life: 24 * time.Hour, Most: 1000}

func location(name string) (*time.Location, error) {
	if l, ok := locations.Get(name); ok {
		return l, nil
	}
	l, err := time.LoadLocation(name)
	if m := offset.FindStringSubmatch(name); err != nil && m != nil {
		hours, _ := strconv.Atoi(m[1] + m[2])
		minutes, _ := strconv.Atoi(m[1] + cmp.Or(m[3], "0"))
		l, err = time.FixedZone(name, 3600*hours+60*minutes), nil
	}
	if err != nil || name == "Local" || name == "localtime" { // the node's time zone is not the recipient's
		return nil, errZone
	}
	locations.Set(name, l)
	return l, nil
}
