package sendpolicy

import (
	"context"
	"errors"
	"time"

	"herald/internal/recipients"
)

// FetchRecipient returns a recipient that has only the preferences from the app's backend. If the app does not return
// them, it has the reason, and the last fetched ones if there are any.
func (s *FactLoader) FetchRecipient(ctx context.Context, userID string) *Recipient {
	if s.Fetch == nil {
		return &Recipient{}
	}

	fetched, err := s.Fetch(ctx, userID)
	if err != nil && !errors.Is(err, recipients.ErrLastFetched) {
		return &Recipient{FetchError: err}
	}

	return &Recipient{Fetched: &fetched, FetchError: err}
}

// LoadZone gives a recipient who has no stored time zone the zone of their quiet hours in the app's backend. If those are
// unknown, it uses the offset with which a waiting daily or weekly digest was planned, so that this digest keeps its
// time.
func (s *FactLoader) LoadZone(ctx context.Context, userID string, r *Recipient) {
	_, source := r.Choice.FindZone(r.Contact)
	if s.Fetch == nil || source != recipients.ZoneByDefault {
		return
	}

	if r.Fetched != nil {
		r.fetchedZone = r.Fetched.QuietZone()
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
