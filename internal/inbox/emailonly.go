package inbox

import (
	"cmp"
	"context"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
)

// An email-only notification is stored as a log entry that is marked as already expired, so that every release leaves
// it out of lists, counts and streams. Its real ttl is recorded only in its frame.
//
// It is not published on the user's Pub/Sub channel. When the user's next notification arrives, the node that serves
// the user sees a gap in the IDs, and reads the log to fill it.

const (
	emailOnlyEnds  = 1   // the expiry time that marks a log entry as email-only, in Unix ms
	keptAfterEmail = 100 // how many email-only entries a log keeps after their email has been sent or skipped
)

// expiresAt returns when a frame's ttl ends, in Unix ms, or "" if it has no ttl.
func expiresAt(frame string) string {
	_, rest, _ := strings.Cut(headOf(frame), `,"expiresAt":`)
	ms, _, _ := strings.Cut(rest, ",")

	return ms
}

// StoredAfter is like After, but includes email-only notifications, and returns no frames for removed notifications.
func (b *Boxes) StoredAfter(ctx context.Context, userID string, after notify.ID, limit, bytes int) (Page, error) {
	s := snapshot{b: b, userID: userID, noBells: true}

	return s.page(ctx, cursor{from: after + 1}, limit, bytes)
}

// StoredBefore is like StoredAfter for the entries before an id, newest first.
func (b *Boxes) StoredBefore(ctx context.Context, userID string, before notify.ID, limit, bytes int) (Page, error) {
	s := snapshot{b: b, userID: userID, noBells: true}

	return s.page(ctx, cursor{from: max(before-1, 0), backward: true}, limit, bytes)
}

// scanEmailOnly sets the field current of the email-only entries in log. The index does not say when they expire.
func (b *Boxes) scanEmailOnly(ctx context.Context, userID string, log scannedLog) error {
	current := map[notify.ID]bool{}

	for some := range slices.Chunk(log.emailOnly, b.reads.fitting(userID, listBytes)) {
		t := &trip{bytes: len(some) * b.reads.frameSize(userID)}
		for _, e := range some {
			t.addRange(ctx, "xrange", b.keys.Log(userID), int64(e.id), int64(e.id), "count", 1)
		}

		entries, err := b.read(ctx, userID, t)
		if err != nil {
			return err
		}

		for _, e := range entries {
			ends := int64(idIn(expiresAt(e.frame)))
			current[e.id] = ends == 0 || ends > log.now
		}
	}

	for i, e := range log.emailOnly {
		log.emailOnly[i].current = current[e.id]
	}

	return b.scanOutcomes(ctx, userID, log)
}

// scanOutcomes reads the delivery outcomes of the email-only entries in log, and sets current to false for each entry
// whose email is no longer pending. An email that is waiting to be resent counts as pending.
func (b *Boxes) scanOutcomes(ctx context.Context, userID string, log scannedLog) error {
	by := scores(sortReached, log.emailOnly[0].id, log.last)
	records := redis.NewStringSliceCmd(ctx, "zrangebyscore", b.keys.Changes(userID), by.Min, by.Max)
	// internal/fallback/resend.go writes this hash, which has a field for each pending resend.
	resends := redis.NewStringSliceCmd(ctx, "hkeys", strings.TrimSuffix(b.keys.Log(userID), "log")+"resends")

	if _, err := b.read(ctx, userID, &trip{cmds: []redis.Cmder{records, resends}}); err != nil {
		return err
	}

	ended := map[notify.ID]bool{}
	for _, record := range records.Val() {
		id, _, _ := strings.Cut(record[1:], " ")
		if d, ok := parseDelivery(record); ok && d.Outcome != DeliveryWaiting && d.Outcome != "quiet" {
			ended[idIn(id)] = true
		}
	}

	for _, field := range resends.Val() {
		_, id, _ := strings.Cut(field, " ")
		delete(ended, idIn(id))
	}

	for i, e := range log.emailOnly {
		log.emailOnly[i].current = e.current && !ended[e.id]
	}

	return nil
}

// excessEmailOnly returns the IDs of the email-only log entries to remove, in ascending order, and how many entries
// with a pending email are left. The argument length limits how many entries with a pending email are kept. If there
// are more, the sources (workspace and kind) with the most such entries lose their oldest ones. Of the entries whose
// email is no longer pending, only the newest keptAfterEmail are kept.
func (log scannedLog) excessEmailOnly(length int) (excess []notify.ID, left int) {
	var pending, ended []notify.ID
	newerInSource := map[notify.ID]int{}
	sizes := map[string]int{}

	for _, e := range slices.Backward(log.emailOnly) {
		if !e.current {
			ended = append(ended, e.id)
			continue
		}

		pending = append(pending, e.id)
		newerInSource[e.id] = sizes[e.source]
		sizes[e.source]++
	}

	slices.SortStableFunc(pending, func(a, b notify.ID) int { return cmp.Compare(newerInSource[a], newerInSource[b]) })

	left = min(len(pending), length)
	excess = slices.Concat(pending[left:], ended[min(len(ended), keptAfterEmail):])
	slices.Sort(excess)

	return excess, left
}
