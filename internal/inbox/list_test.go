package inbox_test

import (
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/testing/redistest"
)

func sized(bytes int) notify.Draft { return draft("u", `"`+strings.Repeat("x", bytes)+`"`) }

func TestLargeMessagesMakeShortPages(t *testing.T) {
	t.Parallel()
	b := newNode(client(t, redistest.Start(t).Addr), broker.Options{Budget: patience})
	large := sized(65_000)
	receipts := publish(t, b, slices.Repeat([]notify.Draft{large}, 30)...)
	var sizes []int
	for q, more := (inbox.Query{Limit: 100}), true; more; more = q.From != 0 {
		page, err := b.List(t.Context(), "u", q)
		if err != nil {
			t.Fatal(err)
		}
		sizes, q.From = append(sizes, len(page.Items)), page.Next
	}
	if want := []int{9, 9, 9, 3}; !slices.Equal(sizes, want) {
		t.Errorf("pages of %v items, want %v", sizes, want)
	}
	for _, r := range receipts {
		if _, err := b.update(t.Context(), "u", r.ID, large.Message); err != nil {
			t.Fatal(err)
		}
	}
	if c, err := b.Changes(t.Context(), "u", notify.MaxID, 1); err != nil || !c.Lost {
		t.Errorf("2 MB of updates come as %d frames, %v; want a gap", len(c.Frames), err)
	}
}

func TestAFilterReadsAboutAPage(t *testing.T) {
	t.Parallel()
	rdb := client(t, redistest.Start(t).Addr)
	b := newNode(rdb, broker.Options{Budget: patience})
	publish(t, b, slices.Repeat([]notify.Draft{sized(1000)}, 1000)...)
	sent := func() int {
		n, _ := strconv.Atoi(rdb.InfoMap(t.Context(), "stats").Item("Stats", "total_net_output_bytes"))
		return n
	}
	cost := func(f inbox.Filter) int {
		publish(t, b, sized(1000))
		before := sent()
		if _, err := b.List(t.Context(), "u", inbox.Query{Filter: f, Limit: 20}); err != nil {
			t.Fatal(err)
		}
		return sent() - before
	}
	page := cost(inbox.Filter{})
	cost(inbox.Filter{Kind: "the first builds the index"})
	for name, f := range map[string]inbox.Filter{"kind": {Kind: "none"}, "read": {Unread: new(false)}, "archived": {Archived: new(true)}} {
		if got := cost(f); got >= 2*page {
			t.Errorf("%s: Redis sent %d bytes, and %d for a page", name, got, page)
		}
	}
}

// TestPagesAreBoundedInBytes: small entries before large ones do not make a page
// of large ones.
func TestPagesAreBoundedInBytes(t *testing.T) {
	t.Parallel()
	onBoth(t, pagesAreBoundedInBytes)
}

func pagesAreBoundedInBytes(t *testing.T, rdb redis.UniversalClient) {
	b := newNode(rdb, broker.Options{Budget: patience})
	var drafts []notify.Draft
	for i := range 200 {
		d := draft("42", `1`)
		if i >= 100 {
			d = draft("42", `"`+strings.Repeat("x", 60_000)+`"`)
		}
		drafts = append(drafts, d)
	}
	for part := range slices.Chunk(drafts, 20) {
		publish(t, b, part...)
	}
	var got int
	for after, more := notify.ID(0), true; more; {
		page, err := b.After(t.Context(), "42", after, inbox.MaxPage, 128<<10)
		if err != nil {
			t.Fatal(err)
		}
		size := 0
		for _, m := range page.Entries {
			size += len(m.JSON)
			after = m.ID
		}
		if got += len(page.Entries); size > 128<<10+8*61_000 {
			t.Fatalf("a page of %d bytes", size)
		}
		more = page.Full
	}
	if got != len(drafts) {
		t.Errorf("read %d entries", got)
	}
}
