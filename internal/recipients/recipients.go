// Package recipients applies the recipients' preferences to notifications: muted kinds are
// skipped, and in quiet hours the rest is silent. There are two sources. A Store keeps
// preferences in Redis, where the publish script obeys them. A Directory gets them from the
// backend; if that fails or is too slow, the last fetched ones apply. Without those, a notification
// reaches the inbox anyway: it fails open.
//
// Go compiles a document into a rule (record.go) and resolves the catalogue for each draft, so the
// script reads at most the first 512 bytes of a record, or the index of a larger one. For a user
// without preferences, the state hash remembers that there is nothing to look up. Changes are merged
// in Go and stored by compare-and-swap. Fallbacks decide in Go, and obey_test.go holds Go and Lua to
// the same result.
package recipients

import (
	"cmp"
	"context"
	"errors"
	"log/slog"
	"net/url"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"herald/internal/base/recent"
	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// ErrNotFound is returned by a Lookup, possibly wrapped, if the backend has no such user.
// It counts as empty preferences.
var ErrNotFound = errors.New("no preferences")

// ErrLastFetched is added to the error of a failed request if the preferences that are returned with that error are
// those of an earlier request. With any other error, the preferences are unknown.
var ErrLastFetched = errors.New("the last fetched preferences apply to what cannot wait")

// Lookup requests a user's preferences from the backend. It must return when ctx ends.
type Lookup func(ctx context.Context, userID string) (Preferences, error)

// Cache keeps what a Lookup returns, including ErrNotFound.
type Cache interface {
	// Get returns cached preferences, or those of load.
	Get(ctx context.Context, userID string, load func(context.Context) (Preferences, error)) (Preferences, error)
	// LimitWait, called with the context of load, makes Get fail after d while load continues.
	LimitWait(ctx context.Context, d time.Duration)
	// Delete removes a user's preferences, also those that are being loaded.
	Delete(ctx context.Context, userID string) error
}

// Options configures a Directory. The zero value works.
type Options struct {
	// Cache is asked before the backend. Default: none.
	Cache Cache
	// Last returns what Cache has stored last for a user, however old it is, or nil. Optional.
	Last func(ctx context.Context, userID string) (*Preferences, error)
	// Erased reports whether a user who had a notification has been erased since. Optional, and only with Cache.
	Erased func(ctx context.Context, userID string) bool
	// Timeout limits one request to the backend, without the time that it is queued or that
	// the cache takes. Default 500 ms.
	Timeout time.Duration
	// Most limits the concurrent lookups of one publish. Default 16.
	Most int
	// Forgot is called after Forget has removed a user's preferences from the cache. Optional.
	Forgot func(ctx context.Context, userID string)
	// Late is called when the backend has returned a user's preferences after the timeout. It must not block. Optional.
	Late func(userID string)
	// Now is the clock for quiet hours. Default time.Now.
	Now func() time.Time
	// Log gets a warning when preferences are not available, at most one per second.
	// Default: discarded.
	Log *slog.Logger
}

// Directory applies preferences to drafts. It is safe for concurrent use.
type Directory struct {
	// StoredZone is Store.StoredZone, for quiet hours without a zone. It may be nil, or set before the first lookup.
	StoredZone func(ctx context.Context, userID string) (string, error)

	// Static after construction.
	lookup  Lookup
	o       Options
	backend *backend

	muted, quiet, wanted, failedOpen atomic.Uint64
	lastFetched                      atomic.Uint64
	warnings                         redisx.Throttle
	discards                         recent.Map[string, bool] // problems that were logged
}

// New returns a Directory that gets preferences from lookup.
func New(lookup Lookup, o Options) *Directory {
	if o.Timeout <= 0 {
		o.Timeout = 500 * time.Millisecond
	}
	if o.Most <= 0 {
		o.Most = 16
	}
	if o.Now == nil {
		o.Now = time.Now
	}
	o.Log = cmp.Or(o.Log, slog.New(slog.DiscardHandler))
	return &Directory{lookup: lookup, o: o, backend: newBackend(), discards: recent.Map[string, bool]{Life: time.Minute, Most: 1000}}
}

// Stats holds counters of notifications; each counts in exactly one of them.
type Stats struct {
	Muted       uint64 // skipped
	Quiet       uint64 // stored but not announced
	Wanted      uint64 // as published
	FailedOpen  uint64 // as published, because preferences were not available in time
	LastFetched uint64 // decided by the last fetched preferences, because current ones were not available in time
}

// Stats returns the counters.
func (d *Directory) Stats() Stats {
	return Stats{
		Muted: d.muted.Load(), Quiet: d.quiet.Load(),
		Wanted: d.wanted.Load(), FailedOpen: d.failedOpen.Load(), LastFetched: d.lastFetched.Load(),
	}
}

// Preferences returns those of a user, empty ones if the backend has none. See ErrLastFetched.
func (d *Directory) Preferences(ctx context.Context, userID string) (Preferences, error) {
	return d.get(ctx, userID, new(atomic.Bool), d.backend.late)
}

// ForMessage is Preferences for a message that waits if it fails. The request then continues for the cache, even if many
// others are late too.
func (d *Directory) ForMessage(ctx context.Context, userID string) (Preferences, error) {
	p, err := d.get(ctx, userID, new(atomic.Bool), d.backend.lateForMessages)

	// The request may have begun after the erasure had cleared the cache.
	if d.o.Erased != nil && d.o.Erased(ctx, userID) {
		_ = d.o.Cache.Delete(ctx, userID) // the cache logs its failures
	}

	return p, err
}

// Forget removes a user's preferences from the cache. It fails with redisx.ErrUnavailable.
func (d *Directory) Forget(ctx context.Context, userID string) error {
	if d.o.Cache == nil {
		return nil
	}
	if err := d.o.Cache.Delete(ctx, userID); err != nil {
		return redisx.Unavailable("forget preferences", err)
	}
	if d.o.Forgot != nil {
		d.o.Forgot(ctx, userID)
	}
	return nil
}

// Read is Parse for a Lookup. It logs what is discarded, the same problem at most once a minute.
func (d *Directory) Read(userID string, body []byte) (Preferences, error) {
	p, discarded, err := Parse(body)
	for _, problem := range discarded {
		if _, logged := d.discards.Get(problem.Error()); !logged {
			d.discards.Set(problem.Error(), true)
			d.o.Log.Warn("a part of a user's preferences is ignored", "user", userID, "error", problem)
		}
	}
	return p, err
}

// Apply sets Skip and Quiet of drafts by their recipients' preferences. A draft whose recipient's
// preferences are unknown is left unchanged. If the backend hangs, Apply returns after about
// twice Options.Timeout.
//
// It returns for each draft whether it failed open, or nil if none did. If ctx ends,
// drafts are left unchanged without that, and must not be delivered.
func (d *Directory) Apply(ctx context.Context, drafts []notify.Draft) (failedOpen []bool) {
	of := make(map[string][]int, len(drafts))
	users := make(chan string, len(drafts)) // each user once
	for i := range drafts {
		user := drafts[i].UserID
		if of[user] == nil {
			users <- user
		}
		of[user] = append(of[user], i)
	}
	close(users)
	failedOpen = make([]bool, len(drafts))
	var down atomic.Bool
	work := func() {
		for user := range users {
			p, err := d.get(ctx, user, &down, d.backend.late)
			if ctx.Err() != nil {
				return
			}
			for _, i := range of[user] {
				failedOpen[i] = d.mark(&drafts[i], p, err)
			}
		}
	}
	var group sync.WaitGroup
	for range min(len(of), d.o.Most) - 1 {
		group.Go(work)
	}
	work()
	group.Wait()
	if !slices.Contains(failedOpen, true) {
		return nil
	}
	return failedOpen
}

func (d *Directory) mark(draft *notify.Draft, p Preferences, err error) (failedOpen bool) {
	if errors.Is(err, ErrLastFetched) {
		_ = p.mark(draft, d.o.Now()) // only invalid quiet hours fail, and Parse has removed those
		d.lastFetched.Add(1)
		d.warn(err)

		return false
	}

	if err == nil {
		err = p.mark(draft, d.o.Now())
	}
	switch {
	case err != nil:
		d.failedOpen.Add(1)
		d.warn(err)
	case draft.Skip == notify.SkipMuted:
		d.muted.Add(1)
	case draft.Quiet && !draft.Ephemeral:
		d.quiet.Add(1)
	default:
		d.wanted.Add(1)
	}
	return err != nil
}

func (d *Directory) warn(err error) {
	if d.warnings.Allow() {
		d.o.Log.Warn("preferences not available, so the inbox uses the last fetched ones or none, and emails and push notifications wait",
			"error", err, "total", d.failedOpen.Load()+d.lastFetched.Load())
	}
}

const placeholder = "{userId}"

// CheckTemplate refuses a URL template that does not contain {userId} exactly once, in its
// path or query. It does not check the rest of the URL (see fetch.CheckURL).
func CheckTemplate(template string) error {
	before, _, _ := strings.Cut(template, placeholder)
	_, path, slashes := strings.Cut(before, "://")
	if strings.Count(template, placeholder) != 1 || !slashes || !strings.Contains(path, "/") {
		return errors.New("must contain " + placeholder + " once, after the host")
	}
	return nil
}

// Address returns the template's URL for a user. The id is escaped so that it is one segment of
// a path and one value of a query, whatever characters it has.
func Address(template, userID string) string {
	escaped := strings.ReplaceAll(url.QueryEscape(userID), "+", "%20")
	if userID == "." || userID == ".." { // which would name another path
		escaped = strings.ReplaceAll(userID, ".", "%2E")
	}
	return strings.Replace(template, placeholder, escaped, 1)
}
