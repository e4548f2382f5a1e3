package year

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"herald/internal/notify"
	"herald/internal/testing/inboxmodel"
)

// receive adds a notification to the model. key is its collapse or group key, "" without one.
func (y *year) receive(u *user, e inboxmodel.Entry, key string) {
	e.ID = max(u.inbox.Last+1, notify.ID(y.now().UnixMilli()))
	u.inbox.Publish(e, key, y.now())
	u.workspaces[e.ID] = y.workspaces[e.Text]
}

func (y *year) ageModel() {
	for _, u := range y.everyone() {
		u.inbox.Forget(y.now().Add(-days(y.retention)))
	}
}

// live returns the model's unexpired notifications, oldest first.
func (y *year) live(u *user) (entries []*inboxmodel.Entry) {
	now := y.now()
	for i := range u.inbox.Entries {
		if e := &u.inbox.Entries[i]; !e.Expired(now) {
			entries = append(entries, e)
		}
	}

	return entries
}

type item struct {
	ID           notify.ID
	Message      struct{ Title string }
	Kind, Action string
	Read         *bool
	Archived     bool
}

type page struct {
	Items          []item
	Next           *notify.ID
	Read           notify.ID
	Unread, Unseen int
}

// list returns all pages as one, with the archived items.
func (y *year) list(u *user, filter string) page {
	var last page
	var items []item

	for _, archived := range []bool{true, false} {
		for after := new(notify.ID); after != nil; after = last.Next {
			last = page{}
			path := fmt.Sprintf("/inbox?limit=100&after=%d&archived=%t%s", *after, archived, filter)
			y.browser(u, "GET", path, nil).Decode(y.t, &last)
			items = append(items, last.Items...)
		}
	}

	slices.SortFunc(items, func(a, b item) int { return cmp.Compare(a.ID, b.ID) })
	last.Items = items

	return last
}

// compare checks a user's items, marks, edits and counts, and learns the items' ids.
func (y *year) compare(u *user) {
	const format = "%s %s read=%t archived=%t approved=%t"
	inbox := y.list(u, "")

	var got []string
	ids := map[string]notify.ID{}
	for _, it := range inbox.Items {
		read := it.ID <= inbox.Read
		if it.Read != nil {
			read = *it.Read
		}

		got = append(got, fmt.Sprintf(format, it.Message.Title, it.Kind, read, it.Archived, it.Action != ""))
		ids[it.Message.Title] = it.ID
	}

	var want []string
	kinds := map[string]int{}
	u.ids = map[notify.ID]notify.ID{}
	for _, e := range y.live(u) {
		want = append(want, fmt.Sprintf(format, e.Text, e.Kind, e.Read, e.Archived, u.approved[e.ID]))
		if id, listed := ids[e.Text]; listed {
			u.ids[e.ID] = id
		}
		if !e.Read && !e.Archived {
			kinds[e.Kind]++
		}
	}

	for i := range min(len(got), len(want)) {
		y.same(u, "an item", got[i], want[i])
	}
	y.same(u, "the number of items", len(got), len(want))
	y.compared += len(want)

	var counts struct{ Kinds map[string]int }
	y.browser(u, "GET", "/inbox/counts", nil).Decode(y.t, &counts)
	y.same(u, "unread by kind", fmt.Sprint(counts.Kinds), fmt.Sprint(kinds))

	unread, unseen := u.inbox.Counts(y.now())
	y.same(u, "unread", inbox.Unread, unread)
	y.same(u, "unseen", inbox.Unseen, unseen)
}

// same reports only the first difference, from which others follow.
func (y *year) same(u *user, what string, got, want any) {
	if got != want && !y.diverged {
		y.diverged = true
		y.t.Errorf("seed %d, day %d, %s in place %d, %s:\n got %v\nwant %v", *seed, y.day, u.name, u.place, what, got, want)
	}
}

// compareSearch looks for the titles that share digits with a random one.
func (y *year) compareSearch(u *user) {
	entries := y.live(u)
	if len(entries) == 0 {
		return
	}

	title := entries[y.random.IntN(len(entries))].Text
	word := title[len("title-") : len(title)-1]

	var got, want []string
	for _, it := range y.list(u, "&q="+word).Items {
		got = append(got, it.Message.Title)
	}
	for _, e := range entries {
		if strings.Contains(e.Text, word) {
			want = append(want, e.Text)
		}
	}

	y.same(u, "a search for "+word, fmt.Sprint(got), fmt.Sprint(want))
}
