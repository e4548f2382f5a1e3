package app

import (
	"context"
	"errors"
	"sync"
	"time"

	"herald/internal/recipients"
	"herald/internal/redis/redisx"
	"herald/internal/server/api/module"
	"herald/internal/stream/quiet"
)

// quietHours sends connections what quiet hours have held back, when these end.
func (s *recipientSettings) quietHours(g *Gateway) module.Module {
	hours := quietLookup{g.broker.Preferences(), g.directory, min(max(s.RecipientsTTL/4, time.Second), quietRecheck)}
	g.waker = quiet.NewWaker(g.hub, hours.left)
	hours.store.OnQuietChange(g.waker.Check)
	return module.Module{Run: g.waker.Run}
}

const (
	quietRecheck = time.Minute // at the latest, because a change may be missed, or a clock be set
	quietRetry   = time.Second // while Redis is unavailable
	quietFetches = 16          // concurrent lookups of fetched preferences
)

// quietLookup asks both sources of preferences. Either can be quiet.
type quietLookup struct {
	store     *recipients.Store
	directory *recipients.Directory // nil: none are fetched
	refetch   time.Duration         // the app need not report a change, so they are checked this often
}

// left is a quiet.Lookup.
func (q quietLookup) left(ctx context.Context, userIDs []string) []time.Duration {
	waits := make([]time.Duration, len(userIDs))
	choices, errs := q.store.ReadEach(ctx, userIDs)
	var fetches sync.WaitGroup
	slots := make(chan struct{}, quietFetches)
	for i, c := range choices {
		switch end := c.SilentUntil(); {
		case errors.Is(errs[i], redisx.ErrUnavailable):
			waits[i] = quietRetry
		case !end.IsZero():
			waits[i] = min(end.Sub(c.Now()), quietRecheck)
		case q.directory != nil:
			slots <- struct{}{}
			fetches.Go(func() {
				defer func() { <-slots }()
				if end := q.directory.QuietUntil(ctx, userIDs[i]); !end.IsZero() {
					waits[i] = min(time.Until(end), q.refetch)
				}
			})
		}
	}
	fetches.Wait()
	return waits
}
