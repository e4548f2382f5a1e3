package broker

import (
	"errors"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/recipients"
	"herald/internal/testing/redistest"
)

func prefer(t *testing.T, b *Broker, user, document string) {
	t.Helper()
	d, err := recipients.ParseDocument([]byte(document))
	if err := errors.Join(err, b.Preferences().PutEach(t.Context(), []string{user}, []recipients.Document{d})[0]); err != nil {
		t.Fatal(err)
	}
}

func TestEveryRoleObeysStoredPreferences(t *testing.T) {
	t.Parallel()
	onBoth(t, everyRoleObeys)
	t.Run("cluster", func(t *testing.T) { everyRoleObeys(t, redistest.StartCluster(t, 3, false).Client()) })
}

func everyRoleObeys(t *testing.T, rdb redis.UniversalClient) {
	ctx, b := t.Context(), New(rdb, Options{Budget: time.Minute})
	of := func(user, kind string) notify.Draft {
		return notify.Draft{UserID: user, Kind: kind, Message: []byte("1"), CollapseKey: "c"}
	}
	expect := func(what string, receipts []Receipt, err error, want ...notify.Skip) {
		t.Helper()
		if err != nil || len(receipts) != len(want) {
			t.Fatalf("%s: %+v, %v", what, receipts, err)
		}
		for i, r := range receipts {
			ephemeral := len(receipts) > 1 && i == 2
			if r.Skip != want[i] || r.Err != nil || (r.ID == 0) != (r.Skip != 0 || ephemeral) {
				t.Errorf("%s, draft %d: %+v", what, i, r)
			}
		}
	}
	for range 3 { // the state learns that there is no record
		expect("before", publish(t, b, of("ana", "ad")), nil, 0)
	}
	if !rdb.HExists(ctx, b.stateKey("ana"), "np").Val() {
		t.Error("each publish looks for the record")
	}
	prefer(t, b, "ana", `{"muted":["ad*"]}`)
	prefer(t, b, "bo", `{"quietHours":{"from":"00:00","to":"24:00"}}`)
	muted := notify.SkipMuted
	expect("plain", publish(t, b, of("ana", "ad")), nil, muted)
	if frames := readAll(t, b.Boxes(), "ana"); len(frames) == 0 || frames[len(frames)-1].JSON == "" {
		t.Errorf("a muted notification has replaced another: %v", frames)
	}

	passing, urgent := of("bo", ""), of("bo", "a longer kind")
	passing.Ephemeral, urgent.Urgency = true, notify.UrgencyHigh
	several, idem := []notify.Draft{of("cy", "ad"), of("ana", "ads"), passing, urgent, of("bo", "ad"), of("ana", "a")}, Idempotency{Client: "c", Key: "k", Print: "p"}
	receipts, _, err := b.Publish(ctx, several, idem)
	expect("several", receipts, err, 0, muted, 0, 0, 0, 0)

	tickets := b.keys.UserKey("ana", "tickets")
	rdb.HSet(ctx, tickets, "t", "")
	receipts, err = b.PublishTickets(ctx, []notify.Draft{of("ana", "ad")}, []Ticket{{tickets, "t"}})
	if expect("ticket", receipts, err, muted); rdb.Exists(ctx, tickets).Val() != 0 {
		t.Error("the ticket is left")
	}
	copies := []Copy{{Key: b.keys.UserKey("ana", "copies"), Name: "n"}}
	receipts, err = b.PublishCopies(ctx, []notify.Draft{of("ana", "ad")}, copies)
	expect("copy", receipts, err, muted)

	prefer(t, b, "ana", `{}`)
	receipts, _, err = b.Publish(ctx, several, idem)
	expect("replay", receipts, err, 0, muted, 0, 0, 0, 0)
	receipts, err = b.PublishCopies(ctx, []notify.Draft{of("ana", "ad")}, copies)
	expect("repeated copy", receipts, err, muted)
	expect("unmuted", publish(t, b, of("ana", "ad")), nil, 0)
	if got, want := b.Preferences().Stats(), (recipients.Stats{Muted: 4, Quiet: 1, Wanted: 8}); got != want {
		t.Errorf("counted %+v, want %+v", got, want)
	}

	kinds, _ := recipients.ParseCatalogue([]byte(`[{"kind":"bill","locked":true},{"kind":"tip","default":{"inbox":false}}]`))
	b.Preferences().SetCatalogue(kinds)
	prefer(t, b, "cy", `{"channels":{"*":{"inbox":false},"tip":{"inbox":true}}}`)
	expect("catalogue", publish(t, b, of("ana", "tip"), of("ana", "a"), of("new", "tip"), of("cy", "tip"), of("cy", "bill"), of("cy", "a")), nil, muted, 0, muted, 0, 0, muted)
}
