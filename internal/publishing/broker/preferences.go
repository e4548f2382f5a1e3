package broker

import "herald/internal/recipients"

// Preferences returns the users' stored preferences, which every publish obeys.
func (b *Broker) Preferences() *recipients.Store { return b.preferences }

// reportDecisions tells the store what the script has made of a request's drafts, if it ran.
func (b *Broker) reportDecisions(r *request, ran bool, at int64) {
	for i := range r.receipts {
		one := &r.receipts[i]
		if ran && !r.replayed && !r.admission.Denied() && !one.Repeated && !one.LeftOut && one.Err == nil {
			b.preferences.Decided(&r.drafts[i], one.ID, one.Skip, one.quiet)

			if one.Skip == 0 {
				b.CountPublished()
			}

			if one.ID != 0 && planned(&r.drafts[i]) && b.o.StoredFallback != nil {
				b.o.StoredFallback(&r.drafts[i], at)
			}
		}
		one.quiet = false // callers compare receipts
	}
}
