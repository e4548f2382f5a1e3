package explain

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"herald/internal/inbox"
	"herald/internal/inbox/history"
	"herald/internal/notify"
)

// Lead is a user's newest failure: a channel that has given up on a message, or a rejected publish.
type Lead struct {
	ID     notify.ID `json:"id,omitempty"` // absent if it was never stored
	At     int64     `json:"at"`           // Unix ms
	Text   string    `json:"text"`
	Advice string    `json:"advice,omitempty"`

	// The same in support's words, without HTTP.
	PlainText   string `json:"plainText"`
	PlainAdvice string `json:"plainAdvice,omitempty"`
}

// lead returns nil without a failure. page is the newest one, and the journal may know of a failure before it.
func (e *Explainer) lead(ctx context.Context, f *facts, page []Answer) (newest *Lead, _ error) {
	i := slices.IndexFunc(f.journal, func(e history.Event) bool { return e.What == history.Outcome && e.Why != string(inbox.DeliverySent) })
	if i >= 0 && !slices.ContainsFunc(page, func(a Answer) bool { return a.ID == f.journal[i].ID }) {
		a, err := e.notification(ctx, f, f.journal[i].ID)
		if err != nil {
			return nil, err
		}
		page = append(slices.Clip(page), a)
	}
	for _, a := range page {
		for _, l := range a.leads() {
			if newest == nil || l.At > newest.At {
				l.PlainText = forSupport(l.Text)
				l.PlainAdvice = adviceForSupport(l.Advice)
				newest = &l
			}
		}
	}
	return newest, nil
}

// leads returns the failures of one notification.
func (a Answer) leads() (list []Lead) {
	if a.Cause == RateLimited || a.Cause == Refused {
		return []Lead{{At: a.SentAt, Text: "A notification failed. " + a.Text, Advice: a.Advice}}
	}
	for _, name := range slices.Sorted(maps.Keys(*a.Channels)) {
		if s := (*a.Channels)[name]; s.State == Failed && s.At != nil {
			list = append(list, Lead{ID: a.ID, At: *s.At, Text: fmt.Sprintf("Notification %d failed via %s. %s", a.ID, name, s.Detail), Advice: s.remedy})
		}
	}
	return list
}
