package inbox_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"os"
	"reflect"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/testing/inboxmodel"
	"herald/internal/testing/redistest"
)

var long = flag.Bool("long", false, "play all steps of TestModel")

// model also knows which ids there ever were, and has a device.
type model struct {
	inboxmodel.Inbox
	ids  map[notify.ID]bool
	acks []notify.Ack
	groups
	device
}

// device is what a client shows that has no connection most of the time.
type device struct {
	read  notify.ID // read position
	had   notify.ID // newest notification that it has
	since notify.ID // time from which on it may have missed changes
	items map[notify.ID]inbox.Item
}

// comeBack tells the device what has changed while it was away, and then what is newer.
func (d *device) comeBack(t *testing.T, b *node, user string) {
	t.Helper()
	state, err := b.State(t.Context(), user)
	if err != nil {
		t.Fatal(err)
	}
	if state.Read > d.read {
		d.read = state.Read
		for id, item := range d.items {
			item.Read = item.Read || id <= d.read
			d.items[id] = item
		}
	}
	changes, err := b.Changes(t.Context(), user, d.had, d.since)
	if err != nil || changes.Lost {
		t.Fatalf("changes: %+v, %v", changes, err)
	}
	for _, text := range changes.Frames {
		d.take(t, text.JSON)
	}
	page, err := b.After(t.Context(), user, d.had, inbox.MaxPage, 1<<30)
	if err != nil {
		t.Fatal(err)
	}
	for _, item := range page.Items(state.Read) {
		d.items[item.ID] = item
	}
	d.had, d.since = page.Last, page.Changed+1
}

func (d *device) take(t *testing.T, text string) {
	var f struct {
		Type           string
		ID             notify.ID
		Read, Archived bool
	}
	if err := json.Unmarshal([]byte(text), &f); err != nil {
		t.Fatal(err)
	}
	switch f.Type {
	case "recall":
		delete(d.items, f.ID)
	case "state":
		item := d.items[f.ID]
		item.Read, item.Archived = f.Read, f.Archived
		d.items[f.ID] = item
	}
}

// differs compares the device with the model.
func (m *model) differs(now time.Time) string {
	for _, e := range m.Entries {
		if item := m.items[e.ID]; !e.Expired(now) && (item.Read != e.Read || item.Archived != e.Archived) {
			return fmt.Sprintf("%+v is read: %t, archived: %t", e, item.Read, item.Archived)
		}
	}
	return ""
}

// after lists what a client that has everything up to id gets of the next entries.
func (m *model) after(id notify.ID, limit int, now time.Time) (list []string) {
	n := 0
	for _, e := range m.Entries {
		if e.ID <= id || n == limit {
			continue
		}
		if n++; !e.Expired(now) {
			list = append(list, fmt.Sprint(e.ID, e.Text, e.Read, e.Archived))
		}
	}
	return list
}

// before lists the entries in front of an id, newest first.
func (m *model) before(id notify.ID, limit int, now time.Time) (list []string) {
	n := 0
	for _, e := range slices.Backward(m.Entries) {
		if e.ID >= id || n == limit {
			continue
		}
		if n++; !e.Expired(now) {
			list = append(list, fmt.Sprint(e.ID, e.Text, e.Read, e.Archived))
		}
	}
	return list
}

// TestModel drives the broker and the model with the same random steps.
func TestModel(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		length int
		unit   time.Duration
	}{
		"miniredis":  {20, time.Second},
		"a long log": {300, time.Second}, // whose marks are read in blocks
		"months":     {20, day},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := miniredis.RunT(t)
			m.ClockTTL(true)
			now := time.Now().Truncate(time.Millisecond)
			m.SetTime(now)
			b := newNode(client(t, m.Addr()), broker.Options{Budget: patience, LogLength: c.length, LogRetention: 7 * day})
			playModel(t, b, c.unit, 1200, func(d time.Duration) time.Time {
				now = now.Add(d)
				m.SetTime(now)
				return now
			})
		})
	}
	for name, length := range map[string]int{"redis": 20, "a long log on redis": 300} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			srv, clock := redistest.StartWithClock(t)
			// Redis's clock also runs by itself. Lifetimes end half a unit away from where steps take it,
			// so what the model calls expired does not depend on the moment of asking.
			b := newNode(client(t, srv.Addr), broker.Options{Budget: patience, LogLength: length, LogRetention: time.Duration(length/3)*day + day/2})
			var ahead time.Duration
			playModel(t, b, day, 3000, func(d time.Duration) time.Time {
				if ahead += d; d > 0 {
					clock.Set(ahead)
				}
				return time.Now().Add(ahead)
			})
		})
	}
}

// playModel plays so many steps with -long, otherwise a quarter of them, or MODEL_STEPS. ttl is the unit
// of time, and pass lets time pass and returns the time.
func playModel(t *testing.T, b *node, ttl time.Duration, steps int, pass func(time.Duration) time.Time) {
	seed := uint64(1)
	if s := os.Getenv("MODEL_SEED"); s != "" {
		seed, _ = strconv.ParseUint(s, 10, 64)
	}
	t.Logf("MODEL_SEED=%d", seed)
	users := []string{"a", "b", "c"}
	if !*long { // most steps go to one user, whose log then grows as long as in a full run
		steps, users = steps/4, append(users, slices.Repeat([]string{"a"}, 17)...)
	}
	if s := os.Getenv("MODEL_STEPS"); s != "" {
		steps, _ = strconv.Atoi(s)
	}
	rng := rand.New(rand.NewPCG(seed, 0))
	models := map[string]*model{}
	for _, u := range users {
		models[u] = &model{Inbox: inboxmodel.Inbox{Limit: b.o.LogLength}, ids: map[notify.ID]bool{}, groups: newGroups(), device: device{items: map[notify.ID]inbox.Item{}}}
	}
	for step := range steps {
		user := users[rng.IntN(len(users))]
		m := models[user]
		m.Forget(pass(0).Add(-b.o.LogRetention))
		stepModel(t, b, m, user, fmt.Sprint(step), rng, ttl, pass)
		if t.Failed() {
			t.Fatalf("step %d, user %s", step, user)
		}
	}
}

func stepModel(t *testing.T, b *node, m *model, user, text string, rng *rand.Rand, ttl time.Duration, pass func(time.Duration) time.Time) {
	check := func(err error) {
		if err != nil {
			t.Error(err)
		}
	}
	id := m.Somewhere(rng)
	switch rng.IntN(21) {
	case 0, 1, 2, 3, 18:
		batch := make([]notify.Draft, max(1, rng.IntN(9)-3))
		for i := range batch {
			d := &batch[i]
			*d = draft(user, text)
			d.Kind, d.Quiet = someKinds[rng.IntN(3)], rng.IntN(5) == 0
			if rng.IntN(3) == 0 {
				d.TTL = time.Duration(rng.IntN(20))*ttl + ttl/2
			}
			if rng.IntN(3) == 0 {
				d.CollapseKey = []string{"a", `"\`, "é"}[rng.IntN(3)]
				d.Workspace = []string{"", "acme", `"\`}[rng.IntN(3)]
			} else if rng.IntN(2) == 0 {
				d.Workspace, d.Group = someGroup(rng)
				d.Kind = someKinds[max(0, rng.IntN(8)-5)] // mostly one kind, so that groups grow long
			}
		}
		receipts := publish(t, b, batch...)
		for i, r := range receipts {
			d, now, expires := batch[i], pass(0), time.Time{}
			if d.TTL > 0 {
				expires = now.Add(d.TTL)
			}
			if r.ID <= m.Last {
				t.Errorf("id %d after %d", r.ID, m.Last)
			}
			m.ids[r.ID] = true
			key := d.CollapseKey
			if key != "" {
				key += " in " + d.Workspace
			}
			if d.Group != nil {
				key = m.addEvent(&d, r.ID, now, b.o.LogRetention)
			}
			m.Add(inboxmodel.Entry{ID: r.ID, Text: text, Kind: d.Kind, Workspace: d.Workspace, Expires: expires}, key, now)
		}
		for _, r := range receipts {
			m.forgetEvents(r.ID, pass(0).Add(-b.o.LogRetention))
		}
		check(m.TrimTo(storedFrames(t, b, user), pass(0)))
		m.checkGroups(t, b, user, pass(0))
	case 4:
		_, err := b.readUpTo(t.Context(), user, "token", id)
		check(err)
		m.MarkRead(id)
	case 5:
		_, err := b.seenUpTo(t.Context(), user, id)
		check(err)
		m.MarkSeen(id)
	case 6, 7:
		r := m.SomeMarks(rng)
		_, err := b.markEach(t.Context(), user, "token", r)
		check(err)
		m.Mark(r, pass(0))
	case 8:
		found, err := b.Recall(t.Context(), user, id)
		check(err)
		id = m.itemOf(id, pass(0))
		if found != (m.Find(id, pass(0)) != nil) {
			t.Errorf("recall of %d: %t", id, found)
		}
		if found {
			m.Recall(id)
		}
	case 9:
		_, err := b.update(t.Context(), user, id, []byte(text))
		check(err)
		if e := m.Find(id, pass(0)); e != nil {
			e.Text = text
			m.checkGroups(t, b, user, pass(0))
		}
	case 10:
		pass(time.Duration(rng.IntN(3)) * ttl)
	case 11, 12:
		s, err := b.State(t.Context(), user)
		check(err)
		want := inbox.State{Last: m.Last, Read: m.Read, Changed: s.Changed, Retention: b.o.LogRetention, ExpiresIn: s.ExpiresIn}
		want.Room = min(s.Room, max(0, m.Limit-len(m.Entries))) // less while outlived entries are stored
		if len(m.Entries) > 0 {
			want.Oldest = m.Entries[0].ID
		}
		if want.Unread, want.Unseen = m.Counts(pass(0)); s != want {
			t.Errorf("the user is at %+v, want %+v", s, want)
		}
		checkSources(t, b, m, user, pass(0))
	case 19, 20:
		r := notify.MarkRequest{IDs: []notify.ID{m.Last}, Read: new(true)}
		s, err := b.Apply(t.Context(), inbox.Change{UserID: user, Device: "token", Kind: inbox.MarkEach, Marks: r, OnlyCounts: true})
		check(err)
		m.Mark(r, pass(0))
		if unread, unseen := m.Counts(pass(0)); s.Unread != unread || s.Unseen != unseen {
			t.Errorf("after reading the newest: %+v, want %d unread and %d unseen", s, unread, unseen)
		}
		checkSources(t, b, m, user, pass(0))
	case 13:
		checkPage(t, b, m, user, id, 1+rng.IntN(25), pass)
	case 15:
		checkList(t, b, m, user, rng, pass(0))
	case 16:
		ack := notify.Ack{After: m.Somewhere(rng), UpTo: id, Hidden: rng.IntN(2) == 0}
		if rng.IntN(8) == 0 {
			ack.After = 0
		}
		_, err := b.AcknowledgeRange(t.Context(), user, "token", ack)
		check(err)
		ack.UpTo = min(ack.UpTo, m.Last)
		m.acks = append(m.acks, ack)
	case 17:
		checkReceipt(t, b, m, user, id, pass(0))
	case 14:
		m.comeBack(t, b, user)
		if wrong := m.differs(pass(0)); wrong != "" {
			t.Error("a device that came back:", wrong)
		}
	}
}

// checkSources compares the counts by workspace and kind with a recount of the model's entries.
func checkSources(t *testing.T, b *node, m *model, user string, now time.Time) {
	want := inbox.Counts{Kinds: map[string]int{}, Workspaces: map[string]int{}}
	for _, e := range m.Entries {
		if !e.Read && !e.Archived && !e.Expired(now) {
			want.Unread++
			want.Kinds[e.Kind]++
			want.Workspaces[e.Workspace]++
		}
	}
	delete(want.Kinds, "")
	delete(want.Workspaces, "")

	got, err := b.counts(t.Context(), user, nil)
	if err != nil || !reflect.DeepEqual(got, want) {
		t.Errorf("counts: %+v, %v; want %+v", got, err, want)
	}
}

var someKinds = []string{"", "a", `b,"message":`}

// checkList pages through the inbox with a random filter.
func checkList(t *testing.T, b *node, m *model, user string, rng *rand.Rand, now time.Time) {
	flags := m.SomeMarks(rng)
	q := inbox.Query{Filter: inbox.Filter{Unread: flags.Read, Archived: flags.Archived, Kind: someKinds[rng.IntN(3)]}, Limit: 1 + rng.IntN(m.Limit/4)}
	var got, want []string
	for _, e := range m.Entries {
		if !e.Expired(now) && (q.Kind == "" || q.Kind == e.Kind) && (q.Unread == nil || *q.Unread != e.Read) && (q.Archived == nil || *q.Archived == e.Archived) {
			want = append(want, fmt.Sprint(e.ID, e.Text, e.Read, e.Archived))
		}
	}
	if rng.IntN(2) == 0 {
		q.NewestFirst, q.From = true, notify.MaxID
		slices.Reverse(want)
	}
	for more := true; more; more = q.From != 0 {
		page, err := b.List(t.Context(), user, q)
		if err != nil || page.Next != 0 && len(page.Items) != q.Limit {
			t.Fatalf("%+v: %+v, %v", q, page, err)
		}
		for _, item := range page.Items {
			got = appendItem(got, item)
		}
		q.From = page.Next
	}
	if !slices.Equal(got, want) {
		t.Errorf("%+v: %q, want %q", q, got, want)
	}
}

// checkReceipt compares whether a notification exists, and how it was acknowledged.
func checkReceipt(t *testing.T, b *node, m *model, user string, id notify.ID, now time.Time) {
	n, found, err := b.Notification(t.Context(), user, id)
	if err != nil || found != (m.Find(id, now) != nil) {
		t.Fatalf("%d is found: %t, %v", id, found, err)
	}
	if !found {
		return
	}
	var acked, visible bool
	for _, a := range m.acks {
		if a.After < id && id <= a.UpTo {
			acked, visible = true, visible || !a.Hidden
		}
	}
	waited, err := b.Acknowledged(t.Context(), user, id)
	if err != nil || waited != acked || (len(n.Acknowledged()) > 0) != acked || acked && n.Devices[0].Hidden == visible {
		t.Errorf("%d: %t, %+v, %v; want acknowledged %t, visible %t", id, waited, n.Devices, err, acked, visible)
	}
}

// checkPage reads the log as a client that resumes does. It must notice a gap only where the log's
// length has cost something.
func checkPage(t *testing.T, b *node, m *model, user string, after notify.ID, limit int, pass func(time.Duration) time.Time) {
	state, err := b.State(t.Context(), user)
	if err != nil {
		t.Fatal(err)
	}
	page, err := b.After(t.Context(), user, after, limit, 1<<30)
	if err != nil {
		t.Fatal(err)
	}
	position, gaps := after, 0
	var got []string
	for _, e := range page.Items(state.Read) {
		if e.Prev != position {
			gaps++
		}
		position = e.ID
		got = appendItem(got, e)
	}
	want := m.after(after, limit, pass(0))
	if !slices.Equal(got, want) || page.Last != m.Last {
		t.Errorf("after %d: %q, want %q; last %d, want %d", after, got, want, page.Last, m.Last)
	}
	known := after == 0 || m.ids[after] // any other position is a gap of its own
	if known && gaps > 0 && m.Trimmed <= after {
		t.Errorf("after %d: %d gaps though nothing is missing: %+v", after, gaps, page.Entries)
	}
	spares := len(m.Entries) > 0 && m.Entries[0].ID < m.Trimmed
	if known && spares && after < m.Trimmed && position > m.Trimmed && gaps != 1 {
		t.Errorf("after %d: %d gaps for what was trimmed up to %d: %+v", after, gaps, m.Trimmed, page.Entries)
	}
	if page, err = b.Before(t.Context(), user, after, limit, 1<<30); err != nil {
		t.Fatal(err)
	}
	got = nil
	for _, e := range page.Items(state.Read) {
		got = appendItem(got, e)
	}
	if want := m.before(after, limit, pass(0)); !slices.Equal(got, want) {
		t.Errorf("before %d: %q, want %q", after, got, want)
	}
}

// appendItem appends what the model lists of a notification, unless that has expired.
func appendItem(list []string, item inbox.Item) []string {
	if item.JSON == "" {
		return list
	}
	_, text, _ := strings.Cut(item.JSON, `"message":`)
	return append(list, fmt.Sprint(item.ID, text[:len(text)-1], item.Read, item.Archived))
}

// storedFrames returns those of a log of up to inbox.MaxPage entries.
func storedFrames(t *testing.T, b *node, user string) []notify.Frame {
	t.Helper()

	page, err := b.Before(t.Context(), user, notify.MaxID, inbox.MaxPage, 1<<30)
	if err != nil {
		t.Fatal(err)
	}

	return page.Entries
}
