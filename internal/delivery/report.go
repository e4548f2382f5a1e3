package delivery

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"herald/internal/redis/redisx"
)

// Report is what a Gate has seen on one node since the node's start. Each receiver counts. Its verdict also takes the
// other nodes into account (peers.go). It is the source of /health, the doctor's findings, the dashboard and the metrics.
type Report struct {
	Sent      uint64   `json:"sent"`
	Failed    uint64   `json:"failed"`  // for good: rejected, the receiver is gone, or given up
	Paused    bool     `json:"paused"`  // the service has not worked since it caused a pause
	Failing   bool     `json:"failing"` // the last attempt has failed and will be retried
	LastError *Failure `json:"lastError,omitempty"`

	Trouble  Trouble  `json:"trouble,omitzero"`
	Attempts Attempts `json:"-"`
	Apps     *Reports `json:"-"` // of a channel that has apps; a pointer keeps Report comparable

	firstDue time.Time // of the channel's queue; zero if it is empty
	gate     *Gate     // that has made the report
}

// NextProbe returns when a paused channel tries again, Unix ms. It is 0 for any other channel.
func (r Report) NextProbe() int64 {
	r.Trouble.delayProbe(r.firstDue)

	return r.Trouble.NextProbe
}

// Reports are by the name of a channel or app.
type Reports map[string]Report

// Failure is an attempt that has failed.
type Failure struct {
	At   time.Time `json:"at"`
	Text string    `json:"text"` // without a user's address, as Outcome.Detail
}

// Trouble is a failure that concerns more than one message. The zero value means that all is well. It is stored.
type Trouble struct {
	Words  string `json:"reply"`            // the service's last ones, as Outcome.Detail
	Status int    `json:"status,omitempty"` // of that response
	At     int64  `json:"at"`               // of that response, Unix ms
	Since  int64  `json:"since,omitempty"`  // of the first failure after the last success, Unix ms
	Paused bool   `json:"paused"`           // there has been a pause or a possibleOutage since the gate was reset
	Run    bool   `json:"run,omitempty"`    // the messages of the last LongRun recipients have all failed

	NextProbe    int64 `json:"nextProbe,omitempty"`    // during a pause: the earliest time of the next attempt, Unix ms
	RisksLockout bool  `json:"risksLockout,omitempty"` // Gate.Resume does not end the pause
}

// delayProbe moves the next probe to a time, unless it is later. A probe needs a message that is due.
func (t *Trouble) delayProbe(until time.Time) {
	if t.NextProbe != 0 {
		t.NextProbe = max(t.NextProbe, until.UnixMilli())
	}
}

// State is ok, failing or paused. It can be paused while the breaker is closed; see Trouble.Paused.
func (t Trouble) State() string {
	switch {
	case t == Trouble{}:
		return "ok"
	case t.Paused:
		return "paused"
	}
	return "failing"
}

// Lasted returns the time from the first failure to the last.
func (t Trouble) Lasted() time.Duration { return time.Duration(t.At-t.Since) * time.Millisecond }

// or returns the worse of two troubles, or else the later.
func (t Trouble) or(other Trouble) Trouble {
	run := t.Run || other.Run
	if other.Paused != t.Paused && other.Paused || other.Paused == t.Paused && other.At > t.At {
		t = other
	}
	t.Run = run
	return t
}

// Attempts counts those that have not succeeded.
type Attempts struct {
	Refused   uint64
	Retried   uint64 // the failure may be about that message alone
	Paused    uint64 // the failure has caused a pause, or has met one
	Postponed uint64 // not tried, because of a pause
}

// Add merges another report into r.
func (r *Report) Add(other Report) {
	r.Sent, r.Failed = r.Sent+other.Sent, r.Failed+other.Failed
	r.Paused, r.Failing, r.Trouble = r.Paused || other.Paused, r.Failing || other.Failing, r.Trouble.or(other.Trouble)
	if other.LastError != nil && (r.LastError == nil || !other.LastError.At.Before(r.LastError.At)) {
		r.LastError = other.LastError
	}
}

// words returns what the service has said. It is empty if the attempt was only interrupted.
func (o Outcome) words() string {
	if o.Detail == "" && o.Status != 0 {
		return fmt.Sprint("status ", o.Status)
	}
	return o.Detail
}

// problem describes an outcome other than Sent.
func (o Outcome) problem() string {
	text := o.words()
	if o.Result == Gone {
		text = strings.TrimSuffix("the device is no longer registered: "+text, ": ")
	}
	if text == "" || o.Host == "" {
		return text
	}
	return o.Host + ": " + text
}

// Divided is a Channel that has a Gate for each of its apps.
type Divided interface {
	// AppReports returns their reports, and one of the failures that were learned after Send had returned.
	AppReports() (apps Reports, late Report)
}

// GiveUp counts messages that get no further attempt.
func (q *Queue) GiveUp(n int) { q.gate.GiveUp(n) }

// Report returns what the channel has done on this node. The trouble of an app is also its channel's.
func (q *Queue) Report() Report {
	r := q.gate.Report()
	if ch, ok := q.channel.(Divided); ok {
		apps, late := ch.AppReports()
		r.Add(late)
		var worst Trouble
		for _, name := range slices.Sorted(maps.Keys(apps)) {
			if t := apps[name].Trouble; t != (Trouble{}) {
				t.Words = "the app " + name + ": " + t.Words
				worst = worst.or(t)
			}
		}
		if r.Apps, r.Trouble = &apps, cmp.Or(worst, r.Trouble); worst != (Trouble{}) {
			r.Paused, r.LastError = worst.Paused, &Failure{time.UnixMilli(worst.At), worst.Words}
		}
	}

	r.firstDue = q.runner.FirstDue()

	return r
}

// Count returns how many items the queue has now. It fails with redisx.ErrUnavailable.
func (q *Queue) Count(ctx context.Context) (int64, error) {
	ctx, cancel := context.WithTimeout(ctx, q.o.Budget)
	defer cancel()

	var total int64
	for lane := range NumPartitions {
		n, err := q.rdb.ZCard(ctx, q.itemsKey(lane)).Result()
		if err != nil {
			return 0, redisx.Unavailable("count queued messages", err)
		}
		total += n
	}

	return total, nil
}
