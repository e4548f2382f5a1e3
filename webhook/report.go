package webhook

import (
	"context"

	"herald/internal/delivery"
)

// tallyAttempt counts an attempt for Report.
func (s *Sender) tallyAttempt(err error) {
	if err == nil {
		s.tally.Record(delivery.Outcome{Result: delivery.Sent})
	} else {
		s.tally.Record(delivery.Outcome{Result: delivery.Retry, Detail: err.Error()})
	}
}

// Report returns what this node has done with events of all types.
func (s *Sender) Report() delivery.Report {
	r, st, h := s.tally.Report(), s.Stats(), s.Health()
	r.Failed, r.Paused = st.GivenUp+st.Dropped, h.Status == "disabled" || h.PausedUntil != ""
	return r
}

// Waiting returns how many events of all nodes are not sent yet. It fails with redisx.ErrUnavailable.
func (s *Sender) Waiting(ctx context.Context) (int64, error) { return s.outbox.Count(ctx) }
