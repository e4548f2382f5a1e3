package explain

import (
	"context"

	"herald/internal/notify/via"
	"herald/internal/recipients"
)

// FailureCount counts the entries of a channel on the failures page, except those that a resend has since delivered.
type FailureCount struct {
	Failed     int
	Suppressed int  // emails that were skipped because their address had bounced
	Partial    bool // as in FailurePage
}

// CountFailures returns the counts by channel. It takes one round trip, and fails with redisx.ErrUnavailable.
func (j *Journal) CountFailures(ctx context.Context) (map[string]FailureCount, error) {
	lists, err := j.listed(ctx, listsOf(via.Names()))
	if err != nil {
		return nil, err
	}

	counts := map[string]FailureCount{}
	for _, channel := range via.Names() {
		failed := lists[channel]
		resent := lists[resentList(channel)]

		count := FailureCount{Failed: failed.countExcept(resent), Partial: failed.full}
		if channel == recipients.Email {
			count.Suppressed = lists[suppressedList].countExcept(resent)
			count.Partial = count.Partial || lists[suppressedList].full
		}
		counts[channel] = count
	}

	return counts, nil
}

// countExcept counts the failures whose notification has no later entry among the resent ones.
func (l listing) countExcept(resent listing) (n int) {
	if len(l.entries) == 0 {
		return 0
	}

	notification := func(f Failure) Failure { return Failure{UserID: f.UserID, Notification: f.Notification} }

	resentAt := map[Failure]int64{}
	for _, entry := range resent.entries {
		f := parseFailure(entry)
		resentAt[notification(f)] = f.At
	}

	for _, entry := range l.entries {
		f := parseFailure(entry)
		if f.At >= resentAt[notification(f)] {
			n++
		}
	}

	return n
}
