package recipients

import (
	"encoding/json"
	"errors"
	"fmt"
	"regexp"
	"slices"
	"time"

	"herald/internal/base/duration"
)

// An email interval is a schedule such as "1h". The first email that is due starts the interval, and all emails that
// are still needed at its end are sent as one digest.

// Hourly is the interval that the preferences panel offers.
const Hourly = "1h"

const maxInterval = 12 * time.Hour

var (
	intervalSyntax = regexp.MustCompile(`^(\d{1,2}h)?(\d{1,3}m)?$`)
	errSchedule    = errors.New(`must be "immediate", "daily", "weekly", or an interval in whole minutes from "1m" to "12h"`)
)

// parseSchedule parses a value of EmailSchedule. It writes an interval in hours if possible, and otherwise in minutes.
func parseSchedule(value []byte) (schedule string, _ error) {
	if json.Unmarshal(value, &schedule) != nil {
		return "", errSchedule
	}
	if slices.Contains([]string{Immediate, Daily, Weekly}, schedule) {
		return schedule, nil
	}

	switch interval := IntervalOf(schedule); {
	case !intervalSyntax.MatchString(schedule) || interval < time.Minute || interval > maxInterval:
		return "", errSchedule
	case interval%time.Hour == 0:
		return fmt.Sprintf("%dh", interval/time.Hour), nil
	default:
		return fmt.Sprintf("%dm", interval/time.Minute), nil
	}
}

// IntervalOf returns the length of a schedule that is an interval, and 0 for any other schedule.
func IntervalOf(schedule string) time.Duration {
	interval, _ := time.ParseDuration(schedule)

	return interval
}

// PeriodOf returns the longest time for which a schedule makes an email wait. It is 0 for Immediate and for "".
func PeriodOf(schedule string) time.Duration {
	switch schedule {
	case Daily:
		return duration.Day
	case Weekly:
		return 7 * duration.Day
	}

	return IntervalOf(schedule)
}
