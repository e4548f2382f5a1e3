package recipients

import (
	"cmp"
	"context"
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// The preferences documents say which unsubscribes are in effect. When and how each was made is recorded in a separate
// key, because release 0.7.0 drops unknown fields from a document. The script that writes a document also writes these
// records.
//
// Limit: Release 0.7.0 does not record how an unsubscribe was made. If a node of that release ends an unsubscribe and
// later makes the same one again, the record still describes the first one. If such a node processes a spam complaint,
// later releases notice the complaint only while it is still in the user's timeline.

// UnsubscribeMethod says how an unsubscribe was made. The values are stored, so they must not change.
type UnsubscribeMethod string

// The ways to unsubscribe.
const (
	ByLink      UnsubscribeMethod = "link"
	ByPanel     UnsubscribeMethod = "panel" // any write with the user's own credentials
	ByComplaint UnsubscribeMethod = "complaint"
	ByBackend   UnsubscribeMethod = "backend"
	ByImport    UnsubscribeMethod = "import"
	ByUnknown   UnsubscribeMethod = "unknown"
)

// Unsubscribe is an unsubscribe that is in effect. If a backend has turned off all of a user's email, that is listed as
// an Unsubscribe too.
type Unsubscribe struct {
	Workspace string            `json:"workspace,omitempty"`
	Kind      string            `json:"kind"`         // a pattern; "*" for all kinds
	At        int64             `json:"at,omitempty"` // Unix ms; 0 if it is unknown
	How       UnsubscribeMethod `json:"how"`

	// From holds the kinds of the email whose link was used. Release 0.8.0 did not record them.
	From []string `json:"-"`

	replaced switchChanges
	stored   string   // the stored record, or "" if there is none
	nested   []string // the narrower kinds-file entries within Kind; the unsubscribe does not affect them

	// beatsOptIn means that this unsubscribe applies in all workspaces, and overrides some workspace's opt-in for the
	// same kind pattern or a wider one.
	beatsOptIn bool
}

// NeedsConsent reports whether only the user's own request may end the unsubscribe.
func (u Unsubscribe) NeedsConsent() bool { return u.How == ByComplaint || u.How == ByUnknown }

// FromAll reports whether the user has unsubscribed from all email.
func (u Unsubscribe) FromAll() bool { return u.Workspace == "" && u.Kind == everyKind }

func (u Unsubscribe) covers(workspace, pattern string) bool {
	spared := slices.ContainsFunc(u.nested, func(entry string) bool { return covers(entry, pattern) })

	return (u.Workspace == "" || u.Workspace == workspace) && covers(u.Kind, pattern) && !spared
}

// field returns the name of the unsubscribe's field in the Redis hash unsubscribesFamily. The tab is a safe separator,
// because neither a workspace nor a kind can contain one.
func (u Unsubscribe) field() string { return u.Workspace + "\t" + u.Kind }

// unsubscribeRecord is the stored and exported form of an unsubscribe's details.
type unsubscribeRecord struct {
	At       int64             `json:"at,omitempty"`
	How      UnsubscribeMethod `json:"how"`
	Replaced switchChanges     `json:"replaced,omitempty"`
	From     []string          `json:"from,omitempty"`
}

func (u Unsubscribe) record() string {
	text, _ := json.Marshal(unsubscribeRecord{u.At, u.How, u.replaced, u.From}) // strings, numbers and booleans always encode

	return string(text)
}

// withRecord returns u with the details from its stored record. d is the document that contains the unsubscribe.
func (u Unsubscribe) withRecord(stored string, d *Document) Unsubscribe {
	var r unsubscribeRecord
	if json.Unmarshal([]byte(stored), &r) != nil || r.How == "" {
		r = unsubscribeRecord{How: ByUnknown}
	}

	// The document and the record can disagree on whether a backend turned the email off. In that case the record is
	// stale, because release 0.7.0 or an undo has rewritten only the document.
	byBackend := u.FromAll() && d.revocable
	if byBackend && r.How != ByBackend {
		r.How, r.At = ByBackend, 0
	} else if !byBackend && r.How == ByBackend {
		r.How, r.At = ByUnknown, 0
	}

	u.At, u.How = r.At, r.How
	u.replaced, u.stored = r.Replaced, stored
	u.From = r.From

	return u
}

// recordedPatterns returns the patterns that need a record: those of the document's unsubscribes, and "*" if a backend
// has turned off all email.
func (d *Document) recordedPatterns() []string {
	if !d.scoped && d.emailOff() && !slices.Contains(d.Unsubscribed, everyKind) {
		return append([]string{everyKind}, d.Unsubscribed...)
	}

	return d.Unsubscribed
}

func (s *Store) unsubscribesKey(userID string) string {
	return unsubscribesFamily.Of(s.Keys.Keyspace, userID)
}

// Unsubscribes returns a user's unsubscribes, ordered by workspace and kind. An unsubscribe from all email comes first.
func (s *Store) Unsubscribes(ctx context.Context, userID string) ([]Unsubscribe, error) {
	documents, err := s.GetWorkspaces(ctx, userID)
	if err != nil {
		return nil, err
	}

	record, err := s.read(ctx, userID)
	if err != nil {
		return nil, err
	}
	documents[""], _ = documentOf(record) // a damaged document has no unsubscribes

	list, err := s.unsubscribesIn(ctx, userID, documents)
	if err != nil || len(list) == 0 || s.Complaints == nil {
		return list, err
	}

	first := &list[0]
	if !first.FromAll() || first.NeedsConsent() || first.How == ByBackend {
		return list, nil
	}

	complained, err := s.Complaints.LastComplaint(ctx, userID)
	if complained > first.At {
		first.How, first.At = ByComplaint, complained
	}

	return list, err
}

// unsubscribesIn returns the unsubscribes in the given documents, which are keyed by workspace.
func (s *Store) unsubscribesIn(ctx context.Context, userID string, documents map[string]Document) ([]Unsubscribe, error) {
	list := []Unsubscribe{}
	for _, workspace := range slices.Sorted(maps.Keys(documents)) {
		d := documents[workspace]
		for _, pattern := range d.recordedPatterns() {
			list = append(list, Unsubscribe{Workspace: workspace, Kind: pattern, nested: s.Catalogue().nestedIn(pattern)})
		}
	}
	if len(list) == 0 {
		return list, nil
	}

	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	records, err := s.rdb.HGetAll(ctx, s.unsubscribesKey(userID)).Result()
	if err != nil && !redis.HasErrorPrefix(err, "WRONGTYPE") {
		return nil, redisx.Unavailable("read unsubscribes", err)
	}

	for i, u := range list {
		list[i] = u.withRecord(records[u.field()], new(documents[u.Workspace]))
		list[i].beatsOptIn = u.Workspace == "" && optsInAnywhere(documents, u.Kind)
	}

	slices.SortFunc(list, func(a, b Unsubscribe) int {
		return strings.Compare(strings.TrimSuffix(a.field(), everyKind), strings.TrimSuffix(b.field(), everyKind))
	})

	return list, nil
}

// optsInAnywhere reports whether any workspace's document turns email on for a pattern that covers narrow.
func optsInAnywhere(documents map[string]Document, narrow string) bool {
	for workspace, d := range documents {
		for pattern, switches := range d.Channels {
			if workspace != "" && switches[Email] && covers(pattern, narrow) {
				return true
			}
		}
	}

	return false
}

func (s *Store) readUnsubscribeRecord(ctx context.Context, userID string, u Unsubscribe) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	return recordIn(s.rdb.HGet(ctx, s.unsubscribesKey(userID), u.field()))
}

// writeIntent carries the details of a write that are not part of the stored document.
type writeIntent struct {
	method UnsubscribeMethod // how the write's unsubscribes are made; default ByPanel
	from   []string          // the kinds in the email whose unsubscribe link was used

	// repeats is the kind pattern that the write explicitly unsubscribes from. Its record is updated even if the user
	// was already unsubscribed from that pattern.
	repeats string

	changes  switchChanges                // the switches that the write has changed so far
	imported map[string]unsubscribeRecord // the records from an imported file, by kind pattern
	edits    []any                        // extra record edits for origins.lua, each as field, old value, new value

	claimed []string // the entries that become the user's (authorship.go)
	warning string   // set if an unsubscribe has overruled a part of the write

	// ignoresOptIn says which patterns a backend's patch cannot turn email on for. It is nil for other writes.
	ignoresOptIn func(pattern string) bool

	importedEntries  []string // the entries that the imported file marks as the user's
	importsRevocable bool     // the imported file says that a backend has turned email off
	importsSchedule  bool     // the email schedule comes from an imported file
	asPublished      []string // the value of Document.AsPublished for the imported schedule
}

// anyRecord tells origins.lua and writeworkspace.lua to write whatever a record's current value is.
const anyRecord = "*"

// unsubscribeRecordEdits returns the edits that the unsubscribe records need when a write replaces the old document
// (before) with the new one (after). The edits are arguments for origins.lua. workspace is "" for the general
// preferences. The function also adds the difference between the two documents to after.intent.changes.
func (s *Store) unsubscribeRecordEdits(ctx context.Context, userID, workspace string, before, after *Document) ([]any, error) {
	in := &after.intent
	in.changes = in.changes.followedBy(switchChanges{workspace: emailChangeOf(*before, *after)})

	edits := slices.Clone(in.edits)
	was, is := before.recordedPatterns(), after.recordedPatterns()

	for _, pattern := range was {
		if !slices.Contains(is, pattern) {
			edits = append(edits, Unsubscribe{Workspace: workspace, Kind: pattern}.field(), anyRecord, "")
		}
	}

	for _, pattern := range is {
		u := in.unsubscribe(workspace, pattern)
		if !slices.Contains(was, pattern) {
			edits = append(edits, u.field(), anyRecord, u.record())
			continue
		}

		takesOver := u.FromAll() && before.revocable && !after.revocable
		if pattern != in.repeats && !takesOver && u.How != ByComplaint {
			continue
		}
		if u.How == ByComplaint && !u.FromAll() {
			continue
		}

		stored, err := s.readUnsubscribeRecord(ctx, userID, u)
		if err != nil {
			return nil, err
		}

		first := u.withRecord(stored, before)
		first.replaced = u.replaced.overriddenBy(first.replaced)
		if takesOver || (u.How == ByComplaint && first.How != ByComplaint) {
			first.How, first.At = u.How, u.At
			first.From = u.From
		}
		edits = append(edits, u.field(), stored, first.record())
	}

	return edits, nil
}

// unsubscribe builds the record of an unsubscribe from the kinds that match pattern. The record says how and from where
// the current write was made.
func (in *writeIntent) unsubscribe(workspace, pattern string) Unsubscribe {
	u := Unsubscribe{Workspace: workspace, Kind: pattern, At: time.Now().UnixMilli(), How: cmp.Or(in.method, ByPanel), From: in.from}

	for name, change := range in.changes {
		for other, values := range change.Switches {
			own := name == workspace && other == pattern
			setBeside := values[1] != nil && (*values[1] || values[0] == nil) && name == workspace && !own && in.repeats != pattern
			if u.covers(name, other) && !setBeside {
				u.replaced = u.replaced.with(name, other, values)
			}
		}
	}

	r, exported := in.imported[pattern]
	if exported {
		u.replaced = u.replaced.overriddenBy(r.Replaced)
	}

	// Whether a backend has turned the email off is stored in the document, and not taken from the record.
	if exported && r.How != ByBackend {
		u.How, u.At = r.How, r.At
		u.From = r.From
	}

	return u
}
