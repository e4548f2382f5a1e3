package publishing

import (
	"context"
	"slices"

	"herald/internal/inbox/history"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/redis/redisx"
	"herald/patterns/idempotent"
)

// mark applies the recipients' preferences, and returns which drafts failed open, or nil. It fails with
// redisx.ErrUnavailable if ctx ends: a node that stops must not deliver what it has not checked.
func (p *Publisher) mark(ctx context.Context, drafts []notify.Draft) (failedOpen []bool, _ error) {
	if p.Recipients == nil || len(drafts) == 0 {
		return nil, nil
	}
	failedOpen = p.Recipients.Apply(ctx, drafts)
	if err := ctx.Err(); err != nil {
		return nil, redisx.Unavailable("look up preferences", err)
	}
	return failedOpen, nil
}

// ForgetPreferences removes a user's preferences from the cache that all nodes share. It fails with
// redisx.ErrUnavailable.
func (p *Publisher) ForgetPreferences(ctx context.Context, userID string) error {
	if p.Recipients == nil {
		return nil
	}
	return p.Recipients.Forget(ctx, userID)
}

// keepFailedOpen records with an idempotency key which drafts failed open, one byte each, because the
// broker's record does not have that. For a replay it returns what was recorded, whatever the backend
// says now. If Redis fails, the replay lacks the mark.
func (p *Publisher) keepFailedOpen(ctx context.Context, idem broker.Idempotency, failedOpen []bool, replayed bool) []bool {
	if idem.Key == "" || idem.First || p.Recipients == nil || !replayed && failedOpen == nil {
		return failedOpen // with First, the whole response is recorded
	}
	records, key := p.Idempotency(idem.Client), idem.Key+"\x00open1"
	if replayed {
		record, _ := records.Result(ctx, key)
		failedOpen = make([]bool, len(record))
		for i, c := range record {
			failedOpen[i] = c == '1'
		}
		return failedOpen
	}
	_, _, _ = records.Do(ctx, key, idem.Print, func(context.Context, idempotent.Attempt) ([]byte, error) {
		record := slices.Repeat([]byte{'0'}, len(failedOpen))
		for i, open := range failedOpen {
			if open {
				record[i] = '1'
			}
		}
		return record, nil
	})
	return failedOpen
}

// rememberFailedOpen notes that a stored notification was delivered without its recipient's preferences.
func (p *Publisher) rememberFailedOpen(userID string, id notify.ID) {
	if id != 0 {
		p.History.Add(history.Event{What: history.FailedOpen, UserID: userID, ID: id})
	}
}
