package retention

import (
	"cmp"
	"fmt"
	"time"
)

const (
	// Week is the retention of a deployment that has data but has recorded none. "auto" keeps this much even when memory
	// is short.
	Week = 7 * 24 * time.Hour
	// Month is the retention of a new deployment on a Redis where "auto" cannot work.
	Month = 30 * 24 * time.Hour
	// AutoDuration is how much history "auto" keeps if there is enough memory.
	AutoDuration = 90 * 24 * time.Hour
	// DefaultLength is the default number of notifications per user.
	DefaultLength = 1000
)

// Policy says how much history a deployment keeps. A zero Duration or Length means that it is not set. Auto counts as
// set whenever Duration is.
type Policy struct {
	Duration time.Duration // AutoDuration if Auto
	Auto     bool          // history may be deleted earlier when memory is short
	Length   int           // notifications per user
}

// Or returns p with its unset fields taken from other.
func (p Policy) Or(other Policy) Policy {
	if p.Duration == 0 {
		p.Duration = other.Duration
		p.Auto = other.Auto
	}
	p.Length = cmp.Or(p.Length, other.Length)

	return p
}

// OrDefault returns p with the defaults in its unset fields.
func (p Policy) OrDefault() Policy {
	return p.Or(Policy{Duration: Week, Length: DefaultLength})
}

// AtLeast combines two policies into one with the longer retention and the greater length. If the retentions are equal,
// a fixed one wins over "auto", because it keeps more.
func (p Policy) AtLeast(other Policy) Policy {
	switch {
	case other.Duration > p.Duration:
		p.Duration = other.Duration
		p.Auto = other.Auto
	case other.Duration == p.Duration:
		p.Auto = p.Auto && other.Auto
	}
	p.Length = max(p.Length, other.Length)

	return p
}

// setting returns the retention as a value of HERALD_LOG_RETENTION.
func (p Policy) setting() string {
	switch {
	case p.Auto:
		return "auto"
	case p.Duration%day == 0:
		return fmt.Sprintf("%dd", p.Duration/day)
	case p.Duration%time.Hour == 0:
		return fmt.Sprintf("%dh", p.Duration/time.Hour)
	}

	return fmt.Sprintf("%gs", p.Duration.Seconds())
}
