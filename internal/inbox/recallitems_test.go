package inbox_test

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"testing"
	"time"

	"github.com/alicebob/miniredis/v2"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
)

// variedInbox is user u's inbox on a server whose clock only the test moves. So equal seeds give equal inboxes.
type variedInbox struct {
	*node
	ids      []notify.ID // of all publishes
	recalled []string    // what Options.Recalled got
}

func newVariedInbox(t *testing.T, seed uint64, now time.Time) *variedInbox {
	m := miniredis.RunT(t)
	m.SetTime(now)

	v := &variedInbox{}
	record := func(_, frame string) { v.recalled = append(v.recalled, frame) }
	v.node = newNode(client(t, m.Addr()), broker.Options{Budget: patience, Recalled: record})

	rng, ctx := rand.New(rand.NewPCG(seed, 0)), t.Context()
	for i := range 60 {
		m.SetTime(now.Add(time.Duration(i) * time.Second))

		d := draft("u", `1`)
		switch rng.IntN(8) {
		case 0:
			d = groupEvent("u", fmt.Sprint("g", rng.IntN(3)), "ana")
		case 1:
			d = collapsing("k")
		case 2:
			d.TTL = time.Duration(1+rng.IntN(2)) * time.Hour
		case 3:
			d.NoBell = true
		}
		v.ids = append(v.ids, publish(t, v.node, d)[0].ID)

		var err error
		switch id := v.ids[rng.IntN(len(v.ids))]; rng.IntN(12) {
		case 0, 1, 2:
			marks := notify.MarkRequest{IDs: []notify.ID{id}, Read: new(rng.IntN(2) == 0), Archived: new(rng.IntN(3) == 0)}
			_, err = v.markEach(ctx, "u", "phone", marks)
		case 3:
			_, err = v.readUpTo(ctx, "u", "laptop", min(id, v.ids[len(v.ids)/2]))
		case 4:
			_, err = v.seenUpTo(ctx, "u", id)
		case 5:
			err = v.ackUpTo(ctx, "u", "phone", id)
		case 6:
			_, err = v.Edit(ctx, "u", inbox.Match{ID: id}, []byte(`2`))
		case 7:
			_, err = v.Recall(ctx, "u", id)
		}
		if err != nil {
			t.Fatal(err)
		}
	}

	m.SetTime(now.Add(90 * time.Minute))

	return v
}

// effectsOf returns the frames that change sends to the user's devices, and then what the inbox stores and shows.
func (v *variedInbox) effectsOf(t *testing.T, change func()) []any {
	ctx := t.Context()
	subscription := v.rdb.PSubscribe(ctx, "*")
	defer subscription.Close()
	if _, err := subscription.Receive(ctx); err != nil {
		t.Fatal(err)
	}

	change()
	v.rdb.Publish(ctx, "end", "")

	var frames []string
	for message := range subscription.Channel() {
		if message.Channel == "end" {
			break
		}
		frames = append(frames, message.Payload)
	}

	page, err := v.After(ctx, "u", 0, inbox.MaxPage, 1<<20)
	if err != nil {
		t.Fatal(err)
	}
	state, err := v.State(ctx, "u")
	if err != nil {
		t.Fatal(err)
	}

	return []any{
		frames, v.recalled, page.Items(state.Read), state.Unread, state.Unseen, page.Changed,
		v.rdb.XRange(ctx, logKey("u"), "-", "+").Val(),
		v.rdb.ZRangeWithScores(ctx, v.keys.Changes("u"), 0, -1).Val(),
		v.rdb.ZRange(ctx, v.keys.Expiring("u"), 0, -1).Val(),
		v.rdb.HGetAll(ctx, v.keys.Edits("u")).Val(),
	}
}

func TestRecallItemsEqualsRecallingEachItem(t *testing.T) {
	t.Parallel()

	now := time.Now().Truncate(time.Millisecond)
	for seed := range uint64(4) {
		together, singly := newVariedInbox(t, seed, now), newVariedInbox(t, seed, now)

		var ids []notify.ID
		for _, i := range rand.New(rand.NewPCG(seed, 1)).Perm(len(together.ids))[:inbox.MaxRecalled] {
			ids = append(ids, together.ids[i])
		}
		if seed%2 == 0 {
			slices.Sort(ids)
		}

		var (
			removed []bool
			err     error
		)

		got := together.effectsOf(t, func() { removed, err = together.RecallItems(t.Context(), "u", ids) })
		if err != nil {
			t.Fatal(err)
		}

		want := singly.effectsOf(t, func() {
			for i, id := range ids {
				n, found, err := singly.Notification(t.Context(), "u", id)
				if isItem := found && !notify.NoBell(n.JSON); err != nil || removed[i] != isItem {
					t.Fatalf("seed %d: removed %d: %t, but it is %+v, %v", seed, id, removed[i], n, err)
				}
				if !removed[i] {
					continue
				}
				if _, err := singly.Recall(t.Context(), "u", id); err != nil {
					t.Fatal(err)
				}
			}
		})

		for i := range want {
			if !reflect.DeepEqual(got[i], want[i]) {
				t.Errorf("seed %d:\n got %+v\nwant %+v", seed, got[i], want[i])
			}
		}
	}
}

func TestNotificationsEqualsReadingEachNotification(t *testing.T) {
	t.Parallel()

	v := newVariedInbox(t, 1, time.Now())
	all, err := v.Notifications(t.Context(), "u", v.ids)
	if err != nil {
		t.Fatal(err)
	}

	for _, id := range v.ids {
		want, _, err := v.Notification(t.Context(), "u", id)
		if got, ok := all[id]; err != nil || !ok || !reflect.DeepEqual(got, want) {
			t.Errorf("%d: %+v, want %+v, %v", id, got, want, err)
		}
	}
}
