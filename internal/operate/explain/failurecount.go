package explain

import (
	"context"
	"slices"

	"herald/internal/notify"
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

// countExcept counts the failures of which no notification has a later entry among the resent ones.
func (l listing) countExcept(resent listing) (n int) {
	if len(l.entries) == 0 {
		return 0
	}

	type notification struct {
		userID string
		id     notify.ID
	}

	resentAt := map[notification]int64{}
	for _, entry := range resent.entries {
		f := parseFailure(entry)
		resentAt[notification{f.UserID, f.Notification}] = f.At
	}

	for _, entry := range l.entries {
		f := parseFailure(entry)
		isResent := func(id notify.ID) bool { return resentAt[notification{f.UserID, id}] > f.At }

		if !slices.ContainsFunc(f.members(), isResent) {
			n++
		}
	}

	return n
}
