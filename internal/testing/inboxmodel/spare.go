package inboxmodel

import (
	"fmt"
	"slices"
	"time"

	"herald/internal/notify"
)

// TrimTo is like Trim, but for an inbox whose notifications have several sources (a source is a workspace and a kind).
// A full inbox spares the newest notifications of each source, and the rule for that ("When an inbox is full" in
// docs/data.md) does not say exactly when the others are removed. So TrimTo cannot predict the result. Instead it
// takes the frames that the real inbox still has, trims the model to match, and fails if the rule does not allow that
// result.
func (m *Inbox) TrimTo(frames []notify.Frame, now time.Time) error {
	stored := map[notify.ID]bool{}
	for _, f := range frames {
		stored[f.ID] = true
	}

	// The slices kept and lost have one element for each old notification that a full inbox should spare. It goes into
	// kept if the notification is still stored, and into lost if it is gone. The element's value is the number of newer
	// notifications from the same source.
	var kept, lost []int
	sizes := map[[2]string]int{}
	older := len(m.Entries) - m.Limit

	for i, e := range slices.Backward(m.Entries) {
		if i >= older && !stored[e.ID] {
			return fmt.Errorf("%+v is among the newest, and gone", e)
		}
		if !stored[e.ID] {
			m.Trimmed = max(m.Trimmed, e.ID)
		}
		if e.Expired(now) || now.Sub(time.UnixMilli(int64(e.ID))) > 16*24*time.Hour-time.Minute {
			continue
		}

		source := [2]string{e.Workspace, e.Kind}
		switch {
		case i >= older || sizes[source] >= m.Limit/10:
		case stored[e.ID]:
			kept = append(kept, sizes[source])
		default:
			lost = append(lost, sizes[source])
		}
		sizes[source]++
	}

	m.Entries = slices.DeleteFunc(m.Entries, func(e Entry) bool { return !stored[e.ID] })

	switch {
	case len(m.Entries) > m.Limit+m.Limit/2+m.Limit/100:
		return fmt.Errorf("the log has grown to %d", len(m.Entries))
	case lost != nil && len(kept)+len(lost) <= m.Limit/2:
		return fmt.Errorf("%d are not spared, although there is room", len(lost))
	case lost != nil && (len(kept) < m.Limit*4/10 || slices.Min(lost) < slices.Max(kept)):
		return fmt.Errorf("the largest flows must lose first: kept %v, lost %v", kept, lost)
	}

	return nil
}
