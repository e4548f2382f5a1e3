package explain

import (
	"context"
	"fmt"
	"time"

	"herald/internal/fallback/sendpolicy"
	"herald/internal/inbox/history"
)

// repairs lists the occasions on which someone turned the user's email back on or resent a notification, newest first.
func (f *facts) repairs() (list []Past) {
	for i, e := range f.journal {
		if e.What != history.Repaired || len(list) == listed {
			continue
		}

		text := "Email was turned back on"
		if e.Why == history.Resent {
			text = fmt.Sprintf("The notification %d was resent via %s", e.ID, e.Ref)
		}
		if e.Why == history.Resent && sendpolicy.InFailedDigest(f.journal[i:], e.Ref, e.ID) {
			text = "A digest was resent via " + e.Ref
		}
		if e.Kind != "" {
			text += " by " + e.Kind
		}

		// The journal has a line for each notification of a digest.
		entry := Past{At: e.At.UTC(), Text: text + "."}
		last := len(list) - 1
		isRepeat := e.Why == history.Resent && last >= 0 && list[last].Text == entry.Text && list[last].At.Sub(entry.At) < 2*time.Second

		if !isRepeat {
			list = append(list, entry)
		}
	}

	return list
}

// RecordResubscribe records in a user's journal who has turned email back on after the user unsubscribed. It returns
// once the write to Redis has succeeded or failed. After a failure, the journal retries in the background.
func (j *Journal) RecordResubscribe(ctx context.Context, userID, by string) {
	_ = j.WriteThrough(ctx, userID, func() {
		j.Keep(history.Event{At: time.Now(), What: history.Repaired, Why: history.Resubscribed, UserID: userID, Kind: by})
	})
}

// LastComplaint returns the time of the user's last spam complaint in Unix ms, or 0. It is meant for
// recipients.Store.Complaints, and fails with redisx.ErrUnavailable.
func (j *Journal) LastComplaint(ctx context.Context, userID string) (int64, error) {
	events, _, err := j.read(ctx, userID)
	for _, e := range events {
		if e.What == history.Complained {
			return e.At.UnixMilli(), nil
		}
	}

	return 0, err
}
