package sendpolicy

import (
	"context"
	"time"

	"herald/internal/recipients"
)

// LoadZone gives a recipient who has no stored time zone the zone of their quiet hours in the app's backend. If the
// backend does not respond, it uses the offset with which a waiting daily or weekly digest was planned, so that this
// digest keeps its time.
func (s *FactLoader) LoadZone(ctx context.Context, userID string, r *Recipient) {
	_, source := r.Choice.FindZone(r.Contact)
	if s.FetchZone == nil || source != recipients.ZoneByDefault {
		return
	}

	var err error

	r.fetchedZone, err = s.FetchZone(ctx, userID)
	if err == nil {
		return
	}

	r.ZoneIsUnknown = true
	windows, _ := s.Windows.Live(ctx, userID) // after an error, the zone is UTC

	for _, w := range windows {
		if !w.Hour.IsZero() && !w.Continued {
			offset := w.Hour.Sub(time.UnixMilli(w.Closes)).Round(15 * time.Minute)
			unnamed := time.FixedZone("", int(offset.Seconds()))
			r.fetchedZone = time.FixedZone(w.Hour.In(unnamed).Format("-07:00"), int(offset.Seconds()))
		}
	}
}
