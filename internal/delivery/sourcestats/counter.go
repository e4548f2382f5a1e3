package sourcestats

import (
	"cmp"
	"context"
	"strings"
	"sync"
	"time"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

const (
	saveInterval = 10 * time.Second
	maxUnsaved   = 2048 // how many sources a node counts in memory between two saves

	// A publish is added to its source's latest Span if that span began less than resolution ago. Otherwise it starts a
	// new span.
	resolution = 250 * time.Millisecond
)

// Counter counts the published recipients of each source in memory, and saves the counts to Redis. It is safe for
// concurrent use. Its methods fail with redisx.ErrUnavailable.
type Counter struct {
	store store // static

	saving sync.RWMutex // held while counts are on their way from memory to Redis

	mu      sync.Mutex
	unsaved Counts // guarded by mu
}

// New returns a Counter. budget is the timeout of one call to Redis.
func New(rdb redisx.Commands, keys redisx.Keyspace, budget time.Duration) *Counter {
	return &Counter{store: store{rdb, countsFamily.Key(keys), budget}, unsaved: Counts{}}
}

// Count counts one stored notification, and is meant for broker.Options.StoredFallback. A user's copy of a broadcast is
// counted at the time when the broadcast was sent, not when the copy was stored. An operator's order to discard the
// messages of a time range also goes by the broadcast's time, so a range taken from these counts selects the messages
// that were counted in it.
func (c *Counter) Count(d *notify.Draft, at int64) {
	published := cmp.Or(d.SentAt, at)

	c.mu.Lock()
	defer c.mu.Unlock()

	history := c.unsaved[Source{d.Workspace, d.Kind}]
	one := Span{From: published, To: published, Count: 1}

	if last := len(history) - 1; last >= 0 && history[last].From <= published && published-history[last].From < resolution.Milliseconds() {
		history[last] = history[last].with(one)
		return
	}

	if len(history) >= 2*maxSpans {
		history = history.compacted()
	}

	c.unsaved[Source{strings.Clone(d.Workspace), strings.Clone(d.Kind)}] = append(history, one)
	if len(c.unsaved) > maxUnsaved {
		c.unsaved = c.unsaved.pruned(at)
	}
}

// Run saves the counts periodically until ctx ends. After each save, it calls saved with the counts of all nodes.
func (c *Counter) Run(ctx context.Context, saved func(all Counts, now int64)) {
	for redisx.Sleep(ctx, saveInterval) {
		all, now, err := c.Save(ctx)
		// Errors are not logged here, because the node's heartbeat already logs failures of Redis.
		if err == nil && all != nil {
			saved(all, now)
		}
	}

	_, _, _ = c.Save(context.WithoutCancel(ctx))
}

// Save adds this node's new counts to Redis, and returns the counts of all nodes, as Read does. If there are no new
// counts, it does nothing and returns nil.
func (c *Counter) Save(ctx context.Context) (all Counts, now int64, err error) {
	c.saving.Lock()
	defer c.saving.Unlock()

	c.mu.Lock()
	unsaved := c.unsaved
	c.unsaved = Counts{}
	c.mu.Unlock()

	if len(unsaved) == 0 {
		return nil, 0, nil
	}

	all, now, err = c.store.add(ctx, unsaved)
	if err != nil {
		c.mu.Lock()
		defer c.mu.Unlock()

		c.unsaved.add(unsaved)
	}

	return all, now, err
}

// Read returns the counts of all nodes, and Redis's time in Unix ms. Other nodes' counts are up to 10 s old.
func (c *Counter) Read(ctx context.Context) (all Counts, now int64, _ error) {
	c.saving.RLock()
	defer c.saving.RUnlock()

	stored, err := c.store.read(ctx)
	if err != nil {
		return nil, 0, err
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	stored.counts.add(c.unsaved)

	return stored.counts, stored.now, nil
}
