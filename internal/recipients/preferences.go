package recipients

import (
	"errors"
	"fmt"
	"strings"
	"time"

	"herald/internal/notify"
)

// Preferences are a recipient's notification preferences, in the backend's JSON format. The
// zero value delivers everything at once.
type Preferences struct {
	Muted      []string    `json:"muted,omitempty"`
	QuietHours *QuietHours `json:"quietHours,omitempty"`
}

// QuietHours is a daily interval [From, To) of the recipient's local time. It spans
// midnight if To is earlier than From.
type QuietHours struct {
	From     string `json:"from"`               // HH:MM
	To       string `json:"to"`                 // 24:00 only for the whole day
	Timezone string `json:"timezone,omitempty"` // IANA name or offset; "" is the user's zone

	userZone string // the name of that zone (zone.go); "" is UTC
}

// text returns a comparable form of what was chosen. q may be nil.
func (q *QuietHours) text() string {
	if q == nil {
		return ""
	}

	return q.From + " " + q.To + " " + q.Timezone
}

// mutes reports whether a kind is muted, by its exact name or by a prefix followed by *.
func (p *Preferences) mutes(kind string) bool {
	for _, m := range p.Muted {
		prefix, pattern := strings.CutSuffix(m, "*")
		if pattern && strings.HasPrefix(kind, prefix) || m == kind && kind != "" {
			return true
		}
	}
	return false
}

// mark sets Skip or Quiet of a draft by these preferences at the time now.
func (p *Preferences) mark(d *notify.Draft, now time.Time) error {
	if p.mutes(d.Kind) {
		d.Skip = notify.SkipMuted
		return nil
	}
	if p.QuietHours == nil || d.Urgency == notify.UrgencyHigh {
		return nil
	}
	quiet, err := p.QuietHours.include(now)
	if quiet {
		d.Quiet = true
	}
	return err
}

// QuietAt reports whether a time is within the quiet hours.
func (p *Preferences) QuietAt(t time.Time) bool {
	if p.QuietHours == nil {
		return false
	}
	quiet, err := p.QuietHours.include(t)
	return err == nil && quiet
}

var errSameTime = errors.New("from and to are the same")

// include reports whether t is within the quiet hours.
func (q *QuietHours) include(t time.Time) (bool, error) {
	from, err := minuteOfDay(q.From)
	if err != nil {
		return false, fmt.Errorf("from %w", err)
	}
	to, err := minuteOfDay(q.To)
	if err != nil {
		return false, fmt.Errorf("to %w", err)
	}
	if from == to {
		return false, errSameTime
	}
	zone, err := q.location()
	if err != nil {
		return false, err
	}
	local := t.In(zone)
	minute := 60*local.Hour() + local.Minute()
	if from < to {
		return from <= minute && minute < to, nil
	}
	return minute >= from || minute < to, nil
}
