package notify

import (
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode"

	"herald/internal/base/duration"
	"herald/internal/base/input"
)

// MaxAheadSeconds is how far ahead a notification may be scheduled.
const MaxAheadSeconds = 366 * 86400

// MaxScheduleKeyBytes limits the field scheduleKey.
const MaxScheduleKeyBytes = 128

const fieldScheduleKey = "scheduleKey"

// When is a notification's delivery time: at once if it is zero, otherwise at a time
// or after a delay.
type When struct {
	At    time.Time     // whole milliseconds; zero: not given
	Delay time.Duration // from its acceptance, whole seconds; 0: not given
}

// Scheduled reports whether it is to be delivered later.
func (w When) Scheduled() bool { return w != When{} }

// complete refuses a notification with both deliverAt and delay.
func (w When) complete() error {
	if !w.At.IsZero() && w.Delay != 0 {
		return &FieldError{Field: fieldDelay, Problem: "cannot be combined with deliverAt"}
	}
	return nil
}

// completeScheduleKey checks that the field scheduleKey is compatible with the request's other fields.
func (r *Request) completeScheduleKey() error {
	switch {
	case r.ScheduleKey == "":
		return nil
	case r.Audience != nil:
		return &FieldError{Field: fieldScheduleKey, Problem: "cannot be combined with topics or everyone: name the recipients in userIds"}
	case !r.When.Scheduled():
		return &FieldError{Field: fieldScheduleKey, Problem: "needs delay or deliverAt"}
	}

	return nil
}

// CheckScheduleKey validates a scheduleKey that is not part of a publish request. Its error is a *FieldError.
func CheckScheduleKey(key string) error {
	if key == "" || len(key) > MaxScheduleKeyBytes || strings.ContainsFunc(key, unicode.IsControl) {
		return &FieldError{Field: fieldScheduleKey, Problem: fmt.Sprintf("must be 1 to %d bytes without control characters", MaxScheduleKeyBytes)}
	}

	return nil
}

// CheckAhead refuses a time that is further ahead of now than a delay may be;
// index is the notification's place in a batch, -1 without one. Its error is a
// *FieldError. A time in the past is accepted and due at once.
func (w When) CheckAhead(now time.Time, index int) error {
	if !w.At.After(now.Add(MaxAheadSeconds * time.Second)) {
		return nil
	}
	field := fieldDeliverAt
	if index >= 0 {
		field = join(itemName(index), fieldDeliverAt)
	}
	return &FieldError{Field: field, Problem: "must be at most 366 days ahead"}
}

// scalar returns the text of a JSON string, or any other value as it is written.
func scalar(value []byte) string {
	if text, err := decodeString(value); err == nil {
		return text
	}
	return string(value)
}

// parseTime reads a time with a zone and rounds it up to the millisecond.
func parseTime(value []byte) (time.Time, error) {
	t, err := input.Time(scalar(value))
	switch {
	case err != nil:
		return time.Time{}, err
	case t.IsZero():
		return time.Time{}, errors.New("is the first moment of the year 1, a time that was never set: send null")
	}
	return t.Add(time.Millisecond - 1).Truncate(time.Millisecond), nil
}

// parseSeconds reads a duration of a request and rounds it up to whole seconds.
func parseSeconds(value []byte, most time.Duration) (time.Duration, error) {
	d, err := parseDuration(scalar(value), most)
	return (d + time.Second - 1).Truncate(time.Second), err
}

// parseDuration reads seconds, or a duration with a unit, from 1 s to most, which is whole days.
func parseDuration(text string, most time.Duration) (time.Duration, error) {
	d, err := duration.Seconds(text)
	if err == nil && time.Second <= d && d <= most {
		return d, nil
	}
	problem := fmt.Sprintf("must be from 1s to %dd, in seconds or with a unit, such as 600 or \"10m\"", most/duration.Day)
	if err != nil {
		problem += ": " + err.Error()
	}
	return 0, errors.New(problem)
}
