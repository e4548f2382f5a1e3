package inbox

import (
	"context"
	"slices"

	"herald/internal/inbox/search"
	"herald/internal/notify"
)

// Filter selects items of an inbox. The zero value selects all.
type Filter struct {
	Unread, Archived *bool
	Kind             string            // exactly this one
	Selection        *notify.Selection // a pointer, so that filters stay comparable
}

// Match reports whether an item is selected.
func (f Filter) Match(m Item) bool {
	return f.matchMarks(m) && (!f.byLabels() || f.matchLabels(notify.LabelsOf(m.JSON)))
}

func (f Filter) byLabels() bool { return f.Kind != "" || f.Selection != nil }

func (f Filter) matchLabels(l notify.Labels) bool {
	return f.matchKind(l.Kind) && f.Selection.Matches(l)
}

func (f Filter) matchKind(kind string) bool { return f.Kind == "" || f.Kind == kind }

func (f Filter) matchMarks(m Item) bool {
	return (f.Unread == nil || *f.Unread != m.Read) && (f.Archived == nil || *f.Archived == m.Archived)
}

// Query says which page of an inbox List returns.
type Query struct {
	Filter
	From        notify.ID // the page begins after this id, or before it with NewestFirst
	NewestFirst bool
	Limit       int // of items, 1 to MaxPage

	// Search has words that each item must contain. A search reads a bounded part of the log, so its
	// page may be short or empty although Next is set.
	Search string
}

// Listing is a page of an inbox.
type Listing struct {
	State State
	Items []Item
	Next  notify.ID // From of the following page; 0 after the last page

	Entries, Bytes int // what was read of the log to fill the page, matching or not
}

// listBytes ends a page: it has no further item once its frames are this large.
const listBytes = 512 << 10

// One page of a search reads at most this much, which covers an inbox of the default length.
const (
	searchEntries = 2000
	searchBytes   = 4 << 20
	searchBatch   = 200 // entries per read
)

// List returns a page of the user's inbox, which ends at the limit or at about 512 KiB. Its cost follows
// what it returns: it reads the log in order while most entries match, and otherwise uses the user's index.
// A page of read items costs more as the inbox grows.
func (b *Boxes) List(ctx context.Context, userID string, q Query) (Listing, error) {
	words := search.Parse(q.Search)

	var entries, bytes int
	for try := 1; ; try++ {
		l := lister{s: snapshot{b: b, userID: userID, counts: true}, q: q, words: words}
		err := l.fill(ctx)
		l.State = l.s.State
		l.Entries += entries
		l.Bytes += bytes

		if err != nil || !l.s.torn || try == listTries {
			return l.Listing, err
		}
		entries, bytes = l.Entries, l.Bytes
	}
}

// listTries is how often List reads an inbox that changes meanwhile. The last page may then show a removal
// or an update that is newer than its counts, which is better than no page.
const listTries = 3

// lister fills a Listing. q.From follows what it has read.
type lister struct {
	Listing
	s     snapshot
	q     Query
	words search.Words
	bytes int // of the items
}

func (l *lister) searching() bool { return len(l.words) > 0 }

// batch returns how many entries to read next, given how many would fill the page without a search.
func (l *lister) batch(enough int) int {
	if l.searching() {
		return searchBatch
	}

	return enough
}

// complete reports whether the page is full, or a search has reached its bound.
func (l *lister) complete() bool {
	if len(l.Items) == l.q.Limit || l.bytes >= listBytes {
		return true
	}

	return l.searching() && (l.Entries >= searchEntries || l.Bytes >= searchBytes)
}

func (l *lister) fill(ctx context.Context) error {
	if l.q.byLabels() || (l.q.Archived != nil && *l.q.Archived) {
		if _, err := l.s.send(ctx, &trip{}); err != nil {
			return err
		}
		return l.readByIndex(ctx)
	}
	for {
		had := len(l.Items)
		page, err := l.read(ctx)
		if err != nil || l.Next != 0 || !page.Full {
			return err
		}
		if !l.searching() && 2*(len(l.Items)-had) <= len(page.Entries) { // the index has no text
			return l.readByIndex(ctx)
		}
	}
}

// read adds what matches among the next entries, or among those with these ids. It sets Next if the
// listing is complete and more may follow.
func (l *lister) read(ctx context.Context, ids ...notify.ID) (Page, error) {
	c := cursor{from: l.q.From + 1, only: ids}
	if l.q.NewestFirst {
		c.from, c.backward = max(l.q.From-1, 0), true
	}
	enough := 2*(l.q.Limit-len(l.Items)) + 8 // at least half of the entries have matched so far
	bytes := listBytes
	if !l.searching() {
		bytes -= l.bytes
	}

	page, err := l.s.page(ctx, c, l.batch(min(l.q.Limit, enough)), bytes)
	l.Items = slices.Grow(l.Items, len(page.Entries))
	for i, item := range page.Items(l.s.Read) {
		l.q.From = item.ID
		l.Entries, l.Bytes = l.Entries+1, l.Bytes+len(item.JSON)
		if item.JSON != "" && l.q.Match(item) && l.words.Match(item.JSON) {
			l.Items = append(l.Items, item)
			l.bytes += len(item.JSON)
		}

		if l.complete() {
			if i < len(page.Entries)-1 || page.Full || len(ids) > 0 {
				l.Next = item.ID
			}
			break
		}
	}
	return page, err
}

// readByIndex completes the listing, and reads only entries that match.
func (l *lister) readByIndex(ctx context.Context) error {
	x, marks, err := l.s.loadIndex(ctx, false)
	if err != nil {
		return err
	}
	rest := x.entries
	if l.q.NewestFirst {
		slices.Reverse(rest)
	}
	for {
		rest = slices.DeleteFunc(rest, func(e indexEntry) bool { return !l.wants(e, &marks) })
		if len(rest) == 0 {
			l.Next = 0
		}
		if len(rest) == 0 || l.Next != 0 {
			return nil
		}
		ids := make([]notify.ID, min(len(rest), l.batch(l.q.Limit-len(l.Items))))
		for i := range ids {
			ids[i] = rest[i].id
		}
		page, err := l.read(ctx, ids...)
		if err != nil {
			return err
		}
		if l.Next == 0 && (!page.Full || len(page.Entries) == 0) { // what it lacks was removed after it was indexed
			rest = rest[len(ids):]
		}
	}
}

// wants reports whether an entry is still to be read.
func (l *lister) wants(e indexEntry, marks *markLists) bool {
	ahead := e.id > l.q.From
	if l.q.NewestFirst {
		ahead = e.id < l.q.From
	}
	item, there := l.s.item(e, marks)
	return ahead && there && l.q.matchMarks(item) && l.q.matchKind(e.Kind) && e.mayMatch(l.q.Selection)
}
