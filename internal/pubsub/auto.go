package pubsub

import "time"

// With HERALD_ROUTING=user, a stream joins the hub, subscribes to its user and then reads the log. Users without a
// socket for 30–45 s are unsubscribed.
//
// auto switches to user when, for 30 s, the node drops at least 20 messages a second and more than its deliveries
// and connects together. Every ten minutes it samples all messages for 10 s, and switches back if fewer than half
// as many would be dropped. Without PSUBSCRIBE it stays with user.
//
// Limit: On Kvrocks, another program's PUBLISH can be lost while auto switches modes. A fixed mode prevents that.

// auto chooses the coverage of a node with RouteAuto. With the pattern the node drops the
// messages for users elsewhere; with channels it subscribes for each user who comes. One costs
// about as much as the other (docs/tuning.md), so their numbers are compared.
//
// With channels a node does not see what the pattern would bring. It has both for one period
// every autoLook, and counts.
type auto struct {
	cover  coverage
	due    time.Duration // end of the period, since Bus.start
	before traffic       // when the period began
	streak int           // periods in a row that were in favour of channels
	look   time.Duration // when both are had next
}

// traffic counts since the start of the node.
type traffic struct{ received, dropped, joins uint64 }

const (
	autoPeriod = 10 * time.Second
	autoStreak = 3
	autoLook   = 10 * time.Minute
	autoLeast  = 200 // messages dropped in a period that are worth a change
)

// next returns the coverage from now on.
func (a *auto) next(now time.Duration, t traffic) coverage {
	if now < a.due {
		return a.cover
	}
	dropped := t.dropped - a.before.dropped
	other := t.received - a.before.received - dropped + t.joins - a.before.joins
	a.before, a.due = t, now+autoPeriod
	switch costly := dropped >= autoLeast && dropped > other; {
	case !a.cover.pattern:
		a.cover.pattern = now >= a.look
	case a.cover.channels: // less is enough to stay
		a.cover = coverage{pattern: true}
		if dropped >= autoLeast/2 && 2*dropped > other {
			a.cover, a.look = coverage{channels: true}, now+autoLook
		}
	case !costly:
		a.streak = 0
	default:
		if a.streak++; a.streak == autoStreak {
			a.cover, a.streak, a.look = coverage{channels: true}, 0, now+autoLook
		}
	}
	return a.cover
}
