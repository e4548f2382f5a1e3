package emailcontent

import (
	"context"
	"strconv"
	"time"
)

// A ledger lists emails that have large files, and keeps the sum of their sizes. A request adds to it before it stores
// its files, so concurrent requests cannot exceed a limit together. Store.Free removes from it, but nothing does when
// files expire or are deleted in another way. So whoever needs the sum first checks whether some of the listed emails
// still exist. reserve.go describes the ledgers and their limits.

var ledgerScript = lua.Script("emails", "ledger.lua")

const (
	// recheckAfter is the time between two checks of one email. The first check waits as long, so that the request has
	// stored the email by then.
	recheckAfter = 5 * time.Second

	// How many emails are checked at a time: routinely, and before a request is rejected.
	fewChecks, manyChecks = 100, 2000
)

// addWithin adds emails to the ledger at key, and reports false if its sum has already reached limit. The limit is in
// bytes, and 0 means none.
func (s *Store) addWithin(ctx context.Context, key string, limit int64, life time.Duration, ids []any) (bool, error) {
	args := append([]any{(limit + 1023) >> 10, life.Milliseconds()}, ids...)

	for _, checks := range []int{fewChecks, manyChecks} {
		if _, err := s.audit(ctx, key, checks); err != nil {
			return false, err
		}

		added, _, err := s.ledger(ctx, key, "add", args...)
		if err != nil || added > 0 {
			return added > 0, err
		}
	}

	return false, nil
}

// removal returns the command that removes emails from the ledger at key.
func removal(ctx context.Context, key string, ids ...any) command {
	return scripted(ctx, ledgerScript, key, append([]any{"remove"}, ids...)...)
}

// StoredFileBytes estimates the size of all large files in Redis. The estimate may include files that are gone.
func (s *Store) StoredFileBytes(ctx context.Context) (int64, error) {
	exists := plain(ctx, "exists", s.ledgerKey()) // most deployments have no large files
	err := s.send(ctx, "count the stored files", exists)

	if found, _ := exists.Int(); found == 0 {
		return 0, err
	}

	return s.audit(ctx, s.ledgerKey(), fewChecks)
}

// audit checks up to count of a ledger's emails, removes those that no longer exist, and returns the sum in bytes.
func (s *Store) audit(ctx context.Context, key string, count int) (int64, error) {
	sum, ids, err := s.ledger(ctx, key, "take", count, recheckAfter.Milliseconds())
	if err != nil {
		return 0, err
	}

	checks := make([]command, len(ids))
	for i, id := range ids {
		checks[i] = plain(ctx, "exists", s.key(id))
	}

	if err := s.send(ctx, "count the stored files", checks...); err != nil {
		return 0, err
	}

	var gone []any
	for i, check := range checks {
		if found, _ := check.Int(); found == 0 {
			gone = append(gone, ids[i])
		}
	}
	if len(gone) > 0 {
		sum, _, err = s.ledger(ctx, key, "remove", gone...)
	}

	return sum << 10, err
}

// ledger runs one operation of ledger.lua.
func (s *Store) ledger(ctx context.Context, key, operation string, args ...any) (number int64, ids []string, _ error) {
	call := scripted(ctx, ledgerScript, key, append([]any{operation}, args...)...)
	if err := s.send(ctx, "count the stored files", call); err != nil {
		return 0, nil, err
	}

	reply, _ := call.StringSlice() // send has checked the error
	number, _ = strconv.ParseInt(reply[0], 10, 64)

	return number, reply[1:], nil
}
