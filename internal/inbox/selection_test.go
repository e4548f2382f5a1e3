package inbox_test

import (
	"cmp"
	"math/rand/v2"
	"os"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"
	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/testing/inboxmodel"
	"herald/internal/testing/redistest"
)

// spacesModel plays random steps with a broker and a model of user u's inbox.
type spacesModel struct {
	inboxmodel.Inbox
	workspaces map[notify.ID]string

	t   *testing.T
	b   *node
	rng *rand.Rand
	now time.Time
}

func (m *spacesModel) oneOf(list ...string) string { return list[m.rng.IntN(len(list))] }

func (m *spacesModel) must(_ any, err error) {
	m.t.Helper()
	if err != nil {
		m.t.Fatal(err)
	}
}

func (m *spacesModel) publish() {
	d := draft("u", `{"kind":"x","workspace":"x"}`)
	d.Kind, d.Workspace = m.oneOf("", "a", "a.x", "a.y", "a*", "b"), m.oneOf("", "acme", "acme2", `"ü"`)
	d.CollapseKey = m.oneOf("", "", "", "k", "l")
	e := inboxmodel.Entry{Kind: d.Kind, Workspace: d.Workspace}
	if m.rng.IntN(4) == 0 { // it ends between two steps of the clock
		d.TTL = time.Duration(m.rng.IntN(3))*day + day/2
		e.Expires = m.now.Add(d.TTL)
	}
	e.ID = publish(m.t, m.b, d)[0].ID
	m.workspaces[e.ID] = d.Workspace
	if d.CollapseKey != "" {
		d.CollapseKey += " in " + d.Workspace
	}
	m.Add(e, d.CollapseKey, m.now)
	m.must(nil, m.TrimTo(storedFrames(m.t, m.b, "u"), m.now))
}

// someSelection returns a selection and the entries that it selects.
func (m *spacesModel) someSelection() (sel *notify.Selection, entries []inboxmodel.Entry) {
	sel = &notify.Selection{Workspace: m.oneOf("", "acme", `"ü"`, "none")}
	kinds := map[string][]string{"a": {"a"}, "b": {"b"}, "a.*": {"a.x", "a.y"}, "a*": {"a", "a.x", "a.y", "a*"}, "*": {"", "a", "a.x", "a.y", "a*", "b"}}
	var selected []string
	for range m.rng.IntN(3) {
		pattern := m.oneOf("a", "b", "a.*", "a*", "*", "none")
		sel.Kinds, selected = append(sel.Kinds, pattern), append(selected, kinds[pattern]...)
	}
	for _, e := range m.Entries {
		w := m.workspaces[e.ID]
		if !e.Expired(m.now) && (sel.Workspace == "" || w == "" || w == sel.Workspace) && (sel.Kinds == nil || slices.Contains(selected, e.Kind)) {
			entries = append(entries, e)
		}
	}
	return sel, entries
}

func (m *spacesModel) readSelected() {
	sel, entries := m.someSelection()
	upTo := []notify.ID{notify.MaxID, m.Somewhere(m.rng)}[m.rng.IntN(2)]
	for _, e := range entries {
		if e.ID <= upTo {
			m.Find(e.ID, m.now).Read = true
		}
	}
	state, _, err := m.b.MarkSelectedRead(m.t.Context(), inbox.Change{UserID: "u", Device: "d", UpTo: upTo}, sel)
	if unread, unseen := m.Counts(m.now); err != nil || state.Unread != unread || state.Unseen != unseen || state.Read != m.Read {
		m.t.Fatalf("read %+v up to %d: %+v, %v; want %d unread, %d unseen", sel, upTo, state, err, unread, unseen)
	}
}

func (m *spacesModel) checkCounts() {
	sel, entries := m.someSelection()
	want := inbox.Counts{Kinds: map[string]int{}, Workspaces: map[string]int{}}
	for _, e := range m.Entries {
		if e.Read || e.Archived || e.Expired(m.now) {
			continue
		}
		if w := m.workspaces[e.ID]; w != "" {
			want.Workspaces[w]++
		}
		if slices.Contains(entries, e) {
			if want.Unread++; e.Kind != "" {
				want.Kinds[e.Kind]++
			}
		}
	}
	if got, err := m.b.counts(m.t.Context(), "u", sel); err != nil || !reflect.DeepEqual(got, want) {
		m.t.Fatalf("counts of %+v: %+v, %v; want %+v", sel, got, err, want)
	}
}

func (m *spacesModel) checkList() {
	sel, entries := m.someSelection()
	flags := m.SomeMarks(m.rng)
	q := inbox.Query{Filter: inbox.Filter{Selection: sel, Unread: flags.Read, Archived: flags.Archived}, Limit: 3 + m.rng.IntN(20), NewestFirst: m.rng.IntN(2) == 0}
	if q.NewestFirst {
		q.From = notify.MaxID
		slices.Reverse(entries)
	}
	var got, want []inbox.Item
	for _, e := range entries {
		if (q.Unread == nil || *q.Unread != e.Read) && (q.Archived == nil || *q.Archived == e.Archived) {
			want = append(want, inbox.Item{Frame: notify.Frame{ID: e.ID}, Read: e.Read, Archived: e.Archived})
		}
	}
	for more := true; more; more = q.From != 0 {
		page, err := m.b.List(m.t.Context(), "u", q)
		m.must(nil, err)
		for _, item := range page.Items {
			got = append(got, inbox.Item{Frame: notify.Frame{ID: item.ID}, Read: item.Read, Archived: item.Archived})
		}
		q.From = page.Next
	}
	if !slices.Equal(got, want) {
		m.t.Fatalf("list of %+v: %+v, want %+v", sel, got, want)
	}
}

const spacesRetention = 6*day + day/2

// playSpaces plays the steps. at sets Redis's clock ahead, and returns its time.
func playSpaces(t *testing.T, rdb *redis.Client, steps int, at func(ahead time.Duration) time.Time) {
	seed, _ := strconv.ParseUint(cmp.Or(os.Getenv("MODEL_SEED"), "1"), 10, 64)
	t.Logf("MODEL_SEED=%d", seed)
	m := &spacesModel{t: t, rng: rand.New(rand.NewPCG(seed, 0)), workspaces: map[notify.ID]string{}, now: at(0)}
	m.Limit = 30
	m.b = newNode(rdb, broker.Options{Budget: patience, LogLength: m.Limit, LogRetention: spacesRetention})
	var ahead time.Duration
	for range steps {
		switch id, n := m.Somewhere(m.rng), m.rng.IntN(100); {
		case n < 42:
			m.publish()
		case n < 52:
			marks := m.SomeMarks(m.rng)
			m.must(m.b.markEach(t.Context(), "u", "d", marks))
			m.Mark(marks, m.now)
		case n < 54:
			m.must(m.b.readUpTo(t.Context(), "u", "d", id))
			m.MarkRead(id)
		case n < 59:
			m.must(m.b.Recall(t.Context(), "u", id))
			if m.Find(id, m.now) != nil {
				m.Recall(id)
			}
		case n < 62:
			m.must(m.b.update(t.Context(), "u", id, []byte(`"new"`)))
		case n < 67:
			ahead += time.Duration(1+m.rng.IntN(3)) * day
			m.now = at(ahead)
			m.Forget(m.now.Add(-spacesRetention))
		case n < 71:
			m.readSelected()
		case n < 90:
			m.checkCounts()
		default:
			m.checkList()
		}
	}
}

func TestSelectionsFollowTheModel(t *testing.T) {
	t.Parallel()
	t.Run("miniredis", func(t *testing.T) {
		m, start := miniredis.RunT(t), time.Now()
		m.ClockTTL(true)
		playSpaces(t, client(t, m.Addr()), 500, func(ahead time.Duration) time.Time {
			m.SetTime(start.Add(ahead))
			return start.Add(ahead)
		})
	})
	t.Run("redis", func(t *testing.T) {
		srv, clock := redistest.StartWithClock(t)
		playSpaces(t, client(t, srv.Addr), 3000, func(ahead time.Duration) time.Time {
			clock.Set(ahead)
			return time.Now().Add(ahead)
		})
	})
}

func inWorkspace(workspace string, n int) []notify.Draft {
	d := draft("u", `1`)
	d.Workspace = workspace
	return slices.Repeat([]notify.Draft{d}, n)
}

func wantWorkspaces(t *testing.T, b *node, want map[string]int) {
	t.Helper()
	if c, err := b.counts(t.Context(), "u", nil); err != nil || !reflect.DeepEqual(c.Workspaces, want) {
		t.Fatalf("%+v, %v; want %v", c, err, want)
	}
}

func TestCountsAfterTheLogIsRenumbered(t *testing.T) {
	t.Parallel()
	rdb := client(t, redistest.Start(t).Addr)
	b := newNode(rdb, broker.Options{Budget: patience})
	recalled := publish(t, b, inWorkspace("a", 5)...)[2].ID
	wantWorkspaces(t, b, map[string]int{"a": 5})
	if _, err := b.Recall(t.Context(), "u", recalled); err != nil {
		t.Fatal(err)
	}
	status := inWorkspace("b", 1)[0]
	status.CollapseKey = "k"
	for range 300 { // the new log has no mark for the recalled one, which the index still lists
		publish(t, b, status)
	}
	wantWorkspaces(t, b, map[string]int{"a": 4, "b": 1})
}

func TestAnOlderIndexDoesNotMislead(t *testing.T) {
	t.Parallel()
	onBoth(t, func(t *testing.T, rdb *redis.Client) {
		b := newNode(rdb, broker.Options{Budget: patience})
		publish(t, b, inWorkspace("a", 40)...) // enough for the index to be stored
		wantWorkspaces(t, b, map[string]int{"a": 40})
		rdb.HDel(t.Context(), stateKey("u"), "sources1")
		const key = "user:{u}:index"
		rdb.Set(t.Context(), key, "\x01"+strings.Replace(rdb.Get(t.Context(), key).Val()[1:], "\x00\x01a", "\x00\x01b", 1), 0)
		wantWorkspaces(t, b, map[string]int{"a": 40})

		rdb.Del(t.Context(), "user:{u}:log", "user:{u}:state") // as release 0.2.0 erases a user
		wantWorkspaces(t, b, map[string]int{})
		if _, n, err := b.MarkSelectedRead(t.Context(), inbox.Change{UserID: "u", Device: "d", UpTo: notify.MaxID}, nil); n != 0 || err != nil {
			t.Errorf("marked %d, %v", n, err)
		}
	})
}

// The log is long enough for its marks not to fit in a snapshot.
func TestAWholeLogIsReadAndCountedWithoutItsMessages(t *testing.T) {
	t.Parallel()
	rdb := client(t, redistest.Start(t).Addr)
	b := newNode(rdb, broker.Options{Budget: patience, LogLength: 3000})
	for range 3 {
		publish(t, b, slices.Concat(inWorkspace("a", 800), inWorkspace("b", 200))...)
	}
	state, n, err := b.MarkSelectedRead(t.Context(), inbox.Change{UserID: "u", Device: "d", UpTo: notify.MaxID}, &notify.Selection{Workspace: "a"})
	if err != nil || n != 2400 || state.Unread != 600 || state.Read != 0 || !state.Moved {
		t.Fatalf("%+v after %d, %v", state, n, err)
	}
	sent := func() int {
		n, _ := strconv.Atoi(rdb.InfoMap(t.Context(), "stats").Item("Stats", "total_net_output_bytes"))
		return n
	}
	rdb.HDel(t.Context(), stateKey("u"), "sources1")
	before := sent()
	wantWorkspaces(t, b, map[string]int{"b": 600})
	if each := (sent() - before) / 3000; each > 30 {
		t.Errorf("Redis sent %d bytes for each entry", each)
	}
}
