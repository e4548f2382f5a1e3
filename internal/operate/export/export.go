// Package export collects everything that is stored about a user into one JSON document, for a data access request. The
// declaration of each family of Redis keys says how its keys appear in the document (see keyschema.View). The package
// writes nothing to Redis. Read export.go first.
package export

import (
	"bytes"
	"context"
	"encoding/json"
	"time"

	"herald/internal/channel/email/emailcontent"
	"herald/internal/inbox"
	"herald/internal/recipients"
	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
	"herald/sessions"
)

// Limit: A user's export is not a snapshot, because it is read in small steps. It is built in memory, so a node builds
// two at a time, and further requests wait. It has notifications as the inbox shows them, so it lacks recalled and
// expired ones, anything beyond the retention, and a message's text before an edit. It also lacks whatever is not
// stored under the user: an announcement that they have not fetched, their name in other users' groups, and fallbacks
// that wait in a queue that all users share.

const concurrentExports = 2

// Deps holds the stores that an Exporter reads.
type Deps struct {
	Redis    redisx.Commands
	Keys     redisx.Keyspace
	Budget   time.Duration // the timeout of one round trip
	Boxes    *inbox.Boxes
	Emails   *emailcontent.Store
	Sessions *sessions.Store // nil if another program stores the sessions

	// LastFetched returns the cached preferences from HERALD_RECIPIENTS_URL, or nil.
	LastFetched func(ctx context.Context, userID string) (*recipients.Preferences, error)
}

// Exporter builds users' exports. It is safe for concurrent use.
type Exporter struct {
	d       Deps
	running chan struct{} // a semaphore
}

// New returns an Exporter.
func New(d Deps) *Exporter {
	return &Exporter{d: d, running: make(chan struct{}, concurrentExports)}
}

// sectionReaders holds, by section name, the functions that build a section of the document with their own reads. A key
// family asks for one of them with keyschema.ReadBy.
var sectionReaders = map[string]func(e *Exporter, ctx context.Context, userID string) ([]any, error){
	"notifications": (*Exporter).notifications,
	"sessions":      (*Exporter).sessions,
}

// Export returns a user's document as JSON, which is {} if nothing is stored. If any read fails, it fails with
// redisx.ErrUnavailable.
func (e *Exporter) Export(ctx context.Context, userID string) ([]byte, error) {
	select {
	case e.running <- struct{}{}:
		defer func() { <-e.running }()
	case <-ctx.Done():
		return nil, redisx.Unavailable("export a user", ctx.Err())
	}

	document, err := e.sections(ctx, userID)
	if err != nil {
		return nil, err
	}

	if len(document) > 0 {
		document["userId"] = userID
		document["exportedAt"] = keyschema.Time(time.Now().UnixMilli())
	}

	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	err = encoder.Encode(document)

	return text.Bytes(), err
}

// sections returns the document's sections, without the empty ones.
func (e *Exporter) sections(ctx context.Context, userID string) (map[string]any, error) {
	document := map[string]any{}
	add := func(section string, value any) {
		items, isList := value.([]any)
		earlier, _ := document[section].([]any)

		if len(items) > 0 {
			document[section] = append(earlier, items...)
		} else if !isList && value != nil {
			document[section] = value
		}
	}

	for _, f := range keyschema.OfUsers(func(f *keyschema.Family) bool { return f.Shows.Render != nil }) {
		entries, err := e.entries(ctx, f, userID)
		if err != nil {
			return nil, err
		}

		if len(entries) > 0 {
			add(f.Shows.Section, f.Shows.Render(entries))
		}
	}

	for section, read := range sectionReaders {
		items, err := read(e, ctx, userID)
		if err != nil {
			return nil, err
		}

		add(section, items)
	}

	fetched, err := e.d.LastFetched(ctx, userID)
	if err != nil {
		return nil, err
	}

	if fetched != nil && (len(fetched.Muted) > 0 || fetched.QuietHours != nil) {
		add("fetchedPreferences", fetched)
	}

	scheduled, _ := document["scheduled"].([]any)

	return document, e.addScheduledAttachments(ctx, scheduled)
}
