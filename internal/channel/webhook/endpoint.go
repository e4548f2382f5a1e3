package webhook

import (
	"context"
	"errors"
	"net/http"
	"time"

	"herald/internal/delivery"
	"herald/internal/delivery/outbox"
	"herald/internal/net/fetch"
)

const (
	disableAfter = 24 * time.Hour // of failures only
	probeEvery   = time.Minute    // while the endpoint is disabled

	// Pauses for a receiver that is overloaded and does not say for how long.
	shortPause = time.Second
	longPause  = time.Minute
)

var errDisabled = errors.New("the endpoint is disabled")

// observe tells the gate how an attempt ended. Once all attempts of this node have failed for a day, or the receiver
// wants no more events, the gate pauses: only one event a minute is sent, as a probe. The first success ends that.
func (s *Sender) observe(it outbox.Item, err error, a fetch.Answer) {
	if err == errTooLarge { // the endpoint works, and the outbox logs the event
		s.gate.Observe(it.UserID, it.ID, delivery.Outcome{Result: delivery.Refused, Status: a.Status, Detail: err.Error()})
		return
	}

	o := delivery.Outcome{Result: delivery.Sent}
	if err != nil {
		o = delivery.Outcome{Result: delivery.Retry, Blame: delivery.TheService, Status: a.Status, Detail: err.Error()}

		trouble := s.gate.Report().Trouble
		gap := time.Since(time.UnixMilli(trouble.At))
		failedTooLong := gap <= delivery.LongestGap && trouble.Lasted()+gap >= disableAfter
		if trouble.Paused || a.Status == http.StatusGone || failedTooLong {
			o.Result = delivery.Pause
			o.Pace = delivery.Pace{First: probeEvery, Longest: probeEvery}
		}
	}

	s.gate.Observe(it.UserID, it.ID, o)

	if err == nil {
		s.gate.Reset()
		s.limited.Store(nil)
	} else if a.Status == http.StatusTooManyRequests {
		s.limited.CompareAndSwap(nil, new(time.Now()))
	}
	s.logAttempt(err, a.RetryAfter)
}

// limitedFor returns how long the receiver has been responding with 429.
func (s *Sender) limitedFor() time.Duration {
	if since := s.limited.Load(); since != nil {
		return time.Since(*since)
	}
	return 0
}

// afterFailure decides what follows a failed attempt. The specification asks senders to slow down after
// 429, 502 and 504, and to respect Retry-After.
func afterFailure(err error, a fetch.Answer, limited time.Duration) outbox.Outcome {
	retry := outbox.Retry(err, a.RetryAfter)
	overloaded := a.Status == http.StatusBadGateway || a.Status == http.StatusGatewayTimeout
	switch {
	case a.RetryAfter > 0 && (overloaded || a.Status == http.StatusTooManyRequests || a.Status == http.StatusServiceUnavailable):
		return outbox.Pause(err, a.RetryAfter)
	case a.Status == http.StatusTooManyRequests:
		return retry.Pausing(min(max(limited, shortPause), longPause)) // so each pause doubles the time
	case overloaded: // a single event may be the cause, so the others wait only briefly
		return retry.Pausing(shortPause)
	}
	return retry
}

// logAttempt logs the first failure with its cause, then one a minute, and the next success.
func (s *Sender) logAttempt(err error, retryAfter time.Duration) {
	switch {
	case err == nil && s.warned.CompareAndSwap(true, false):
		s.log.Info("the webhook endpoint accepts events again")
	case err != nil && s.failures.Allow():
		s.warned.Store(true)
		about := []any{"error", err}
		if retryAfter > 0 {
			about = append(about, "retryAfter", retryAfter.String())
		}
		s.log.Warn("a webhook failed and will be retried", about...)
	}
}

// Health is the endpoint's state as this node sees it.
type Health struct {
	Status string `json:"status"`          // ok, failing or disabled
	Since  string `json:"since,omitempty"` // of the first failure, RFC 3339
	Cause  string `json:"-"`               // of the last failure, with addresses that are not for everyone

	PausedUntil string `json:"pausedUntil,omitempty"` // end of a pause that the receiver has asked for, RFC 3339
}

// Health returns the endpoint's state.
func (s *Sender) Health() Health {
	t := s.gate.Report().Trouble
	h := Health{Status: t.State(), Cause: t.Words}
	if t != (delivery.Trouble{}) {
		h.Since = time.UnixMilli(t.Since).UTC().Format(time.RFC3339)
	}
	if left := s.outbox.Pause(); left > 0 {
		h.PausedUntil = time.Now().Add(left).UTC().Format(time.RFC3339)
	}
	if t.Paused {
		h.Status = "disabled"
	}
	return h
}

// Report returns what this node has done with events of all types.
func (s *Sender) Report() delivery.Report {
	r, st := s.gate.Report(), s.Stats()
	r.Failed, r.Paused = st.GivenUp+st.Dropped, r.Paused || s.outbox.Pause() > 0

	if left := s.outbox.Pause(); left > 0 && r.Trouble != (delivery.Trouble{}) {
		r.Trouble.NextProbe = max(r.Trouble.NextProbe, time.Now().Add(left).UnixMilli())
	}

	return r
}

// Waiting returns how many events of all nodes are not sent yet. It fails with redisx.ErrUnavailable.
func (s *Sender) Waiting(ctx context.Context) (int64, error) {
	events, err := s.outbox.Count(ctx)
	if err != nil {
		return 0, err
	}

	aside, err := s.aside.Count(ctx)
	return events + aside, err
}

// Pool describes the slots in which this node sends events. The value is for the gateway's dashboard, and its type is
// not part of the API.
func (s *Sender) Pool() any {
	pool := s.outbox.Pool()
	pool.Problem = "Webhooks are queued"
	pool.Work = "webhooks"

	return pool
}

// Stats returns the counters of the outbox.
func (s *Sender) Stats() outbox.Stats {
	stats := s.outbox.Stats()
	stats.Queues += s.aside.Stats().Queues
	return stats
}
