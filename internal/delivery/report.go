package delivery

import (
	"context"
	"fmt"
	"strings"
	"sync"
	"time"

	"herald/internal/redisx"
)

// Report is what a channel has done on one node since the node's start. Each receiver counts.
type Report struct {
	Sent      uint64   `json:"sent"`
	Failed    uint64   `json:"failed"`  // for good: rejected, the receiver is gone, or given up
	Paused    bool     `json:"paused"`  // the service has not worked since it caused a pause
	Failing   bool     `json:"failing"` // the last attempt has failed and will be retried
	LastError *Failure `json:"lastError,omitempty"`
}

// Failure is an attempt that has failed.
type Failure struct {
	At   time.Time `json:"at"`
	Text string    `json:"text"` // without a user's address, as Outcome.Detail
}

// Add merges another report into r.
func (r *Report) Add(other Report) {
	r.Sent, r.Failed = r.Sent+other.Sent, r.Failed+other.Failed
	r.Paused, r.Failing = r.Paused || other.Paused, r.Failing || other.Failing
	if other.LastError != nil && (r.LastError == nil || !other.LastError.At.Before(r.LastError.At)) {
		r.LastError = other.LastError
	}
}

// Amender is a Channel that knows more than its outcomes tell, such as a pause of one of its services.
type Amender interface{ Amend(*Report) }

// Tally makes a Report from outcomes. The zero value works, and it is safe for concurrent use.
type Tally struct {
	mu     sync.Mutex
	report Report // guarded by mu
}

// Record counts the outcomes of an attempt.
func (t *Tally) Record(outcomes ...Outcome) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, o := range outcomes {
		t.report.Failing = o.Result == Retry || o.Result == Pause
		if o.Result == Sent {
			t.report.Sent++
			continue
		} else if !t.report.Failing {
			t.report.Failed++
		}
		if text := o.problem(); text != "" {
			t.report.LastError = &Failure{time.Now(), text}
		}
	}
}

// GiveUp counts messages that get no further attempt. The last error stays, because it names the cause.
func (t *Tally) GiveUp(n int) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.report.Failed += uint64(n)
}

// Report returns the counts so far.
func (t *Tally) Report() Report {
	t.mu.Lock()
	defer t.mu.Unlock()
	return t.report
}

// problem describes an outcome other than Sent. It is empty if the attempt was only interrupted.
func (o Outcome) problem() string {
	text := o.Detail
	if text == "" && o.Status != 0 {
		text = fmt.Sprint("status ", o.Status)
	}
	if o.Result == Gone {
		text = strings.TrimSuffix("the device is no longer registered: "+text, ": ")
	}
	if text == "" || o.Host == "" {
		return text
	}
	return o.Host + ": " + text
}

// GiveUp counts messages that get no further attempt.
func (q *Queue) GiveUp(n int) { q.tally.GiveUp(n) }

// Report returns what the channel has done on this node.
func (q *Queue) Report() Report {
	r := q.tally.Report()
	r.Paused = q.gate.probing()
	if ch, ok := q.channel.(Amender); ok {
		ch.Amend(&r)
	}
	return r
}

// Count returns how many items the queue has now. It fails with redisx.ErrUnavailable.
func (q *Queue) Count(ctx context.Context) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, q.o.Budget)
	defer cancel()
	n, err := q.rdb.ZCard(ctx, q.itemsKey()).Result()
	if err != nil {
		return 0, redisx.Unavailable("count queued messages", err)
	}
	return n, nil
}
