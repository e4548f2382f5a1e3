package email

import (
	"hash/maphash"
	"log/slog"
	"sync"
	"time"

	"herald/internal/delivery"
	"herald/internal/redisx"
)

const (
	// retryAfter is the first delay of a retry. The queue lengthens it as the message gets older.
	retryAfter = time.Second
	// The first and the longest pause. Each further failure doubles it. Providers lock an account after many
	// wrong passwords, so those pauses are longer.
	firstPause, longestPause                 = time.Second, 30 * time.Second
	firstPasswordPause, longestPasswordPause = 5 * time.Second, 5 * time.Minute
	// unclearRun is how many messages must fail in a row for an unclear reason to cause a firstPause. That
	// pause does not grow, because the next recipient may be accepted.
	unclearRun = 5
	// mostSuspects bounds the memory of rejected messages and recipients.
	mostSuspects = 10_000
	// TroubleLasts is how long a failure is shown unless it recurs. Retries are at most 15 minutes apart.
	TroubleLasts = 20 * time.Minute
)

// Stats counts attempts by their result.
type Stats struct {
	Sent, Refused uint64
	Deferred      uint64 // by a reply that may be about this message alone
	Failed        uint64 // the connection, the login, the sender or the account
	Postponed     uint64 // not tried, because a pause had just begun

	Connections, FailedLogins uint64
	Trouble                   Trouble
}

// Trouble is the latest failure that was not clearly about one message. It is zero once a message is accepted.
type Trouble struct {
	Reply  string `json:"reply"`  // with addresses masked
	At     int64  `json:"at"`     // Unix ms
	Paused bool   `json:"paused"` // there has been a pause since the last accepted message
}

// judge turns the results of a node's attempts into outcomes.
type judge struct {
	// Static after construction.
	log     *slog.Logger
	now     func() time.Time
	token   bool          // the login has no password
	changed chan struct{} // signals a new Trouble; never closed
	seed    maphash.Seed

	rejections redisx.Throttle // of log lines

	mu       sync.Mutex
	stats    Stats
	cause    *Failure          // of the pause
	until    time.Time         // of the pause
	pause    time.Duration     // the latest that grows; 0 after an accepted message
	unclear  int               // see unclearRun
	suspects map[uint64]uint64 // by hash of a rejected message or recipient: Stats.Sent when that first happened
}

// paused returns the outcome of a message that must not be tried now.
func (j *judge) paused() (delivery.Outcome, bool) {
	j.mu.Lock()
	defer j.mu.Unlock()
	rest := j.until.Sub(j.now())
	if rest <= 0 {
		return delivery.Outcome{}, false
	}
	j.stats.Postponed++
	return j.cause.outcome(delivery.Pause, rest), true
}

func (f *Failure) outcome(r delivery.Result, after time.Duration) delivery.Outcome {
	return delivery.Outcome{Result: r, Status: f.Status, RetryAfter: after, Detail: f.text}
}

func (j *judge) accepted(e envelope) delivery.Outcome {
	j.mu.Lock()
	defer j.mu.Unlock()
	delete(j.suspects, maphash.String(j.seed, e.to))
	delete(j.suspects, maphash.String(j.seed, e.id))
	// The first message also ends what was reported before a restart.
	if j.stats.Sent++; !j.now().Before(j.until) && (j.stats.Trouble != Trouble{} || j.stats.Sent == 1) {
		if j.stats.Trouble.Paused {
			j.log.Info("e-mail works again")
		}
		j.pause, j.unclear = 0, 0
		j.reportLocked(Trouble{})
	}
	return delivery.Outcome{Result: delivery.Sent, Status: statusOK}
}

// failed keeps the message unless the failure is final and about it.
func (j *judge) failed(f *Failure, userID string, e envelope) delivery.Outcome {
	j.mu.Lock()
	defer j.mu.Unlock()
	if f.Login() {
		j.stats.FailedLogins++
	}
	pause := time.Duration(0)
	if f.Blame != TheMessage {
		if f.step < namingRecipient {
			pause = j.pauseLocked(f, true)
		} else {
			pause = j.suspectLocked(f, e)
		}
		j.reportLocked(Trouble{f.text, j.now().UnixMilli(), pause > 0 || j.stats.Trouble.Paused})
	}
	if pause > 0 {
		j.stats.Failed++
		return f.outcome(delivery.Pause, pause)
	}
	if j.rejections.Allow() {
		j.log.Warn("the mail server did not accept an e-mail", "user", mask(userID, ""), "status", f.Status, "error", f.text)
	}
	if f.Blame == TheMessage && f.Status >= 500 {
		j.stats.Refused++
		return f.outcome(delivery.Refused, 0)
	}
	j.stats.Deferred++
	o := f.outcome(delivery.Retry, retryAfter)
	o.Blameless = f.Blame == TheChannel // a backlog may need the quotas of several days
	return o
}

// suspectLocked returns the pause for a reply that may be about the message after all. So that a misjudged reply
// cannot block the channel, a message causes at most one pause. A recipient lengthens the pause only once, and
// causes none after others have been accepted.
func (j *judge) suspectLocked(f *Failure, e envelope) time.Duration {
	if j.suspects == nil || len(j.suspects) >= mostSuspects {
		j.suspects = map[uint64]uint64{}
	}
	note := func(name string) (known, passed bool) {
		key := maphash.String(j.seed, name)
		sent, known := j.suspects[key]
		if !known {
			j.suspects[key] = j.stats.Sent
		}
		return known, known && sent < j.stats.Sent
	}
	repeated, _ := note(e.id)
	known, passed := note(e.to)
	if repeated || passed {
		return 0
	}
	return j.pauseLocked(f, !known)
}

// pauseLocked returns the rest of the pause, which it begins if the failure calls for one.
func (j *judge) pauseLocked(f *Failure, lengthen bool) time.Duration {
	pause := firstPause
	switch rest := j.until.Sub(j.now()); {
	case rest > 0:
		return rest
	case f.Blame == Unclear:
		if j.unclear++; j.unclear%unclearRun != 0 {
			return 0
		}
	case f.Login() && f.Status >= 500 && !j.token:
		j.pause = min(max(2*j.pause, firstPasswordPause), longestPasswordPause)
		pause = j.pause
	case lengthen:
		j.pause = min(max(2*j.pause, firstPause), longestPause)
		pause = j.pause
	}
	if f.Blame != Unclear || j.unclear == unclearRun || j.rejections.Allow() {
		j.log.Warn("e-mail is paused; messages are kept", "pause", pause, "error", f.text)
	}
	j.cause, j.until = f, j.now().Add(pause)
	return pause
}

func (j *judge) reportLocked(t Trouble) {
	j.stats.Trouble = t
	select {
	case j.changed <- struct{}{}:
	default:
	}
}

// count changes the Stats, and returns them.
func (j *judge) count(change func(*Stats)) Stats {
	j.mu.Lock()
	defer j.mu.Unlock()
	if j.now().Sub(time.UnixMilli(j.stats.Trouble.At)) > TroubleLasts {
		j.stats.Trouble = Trouble{}
	}
	change(&j.stats)
	return j.stats
}
