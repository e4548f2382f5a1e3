package broker

import (
	"slices"
	"strings"
	"testing"
	"time"

	"herald/internal/notify"
	"herald/internal/testing/redistest"
)

// publishUndone sends a request that fails after its drafts were appended.
func publishUndone(t *testing.T, b *Broker, server *redistest.Server, drafts ...notify.Draft) {
	t.Helper()
	server.Client().Set(t.Context(), b.keys.Log("broken"), "no stream", 0)
	_, _, err := b.Publish(t.Context(), append(drafts, draft("broken", `1`)), Idempotency{})
	if err == nil || !strings.Contains(err.Error(), "WRONGTYPE") {
		t.Fatalf("publish to a broken log: %v, want WRONGTYPE", err)
	}
}

func TestAnUndoneIDIsNotUsedAgain(t *testing.T) {
	t.Parallel()
	server, clock := redistest.StartWithClock(t)
	rdb := client(t, server.Addr)
	b := New(rdb, Options{Budget: patience})
	first := publish(t, b, draft("u", `1`))[0].ID
	publishUndone(t, b, server, draft("new", `1`))
	clock.Set(-time.Hour) // ids now count up, as they do within a millisecond

	b = New(rdb, Options{Budget: patience})
	for range 2 {
		publishUndone(t, b, server, draft("u", `2`), draft("u", `3`))
	}
	publish(t, b, draft("u", `4`))
	var ids []notify.ID
	for _, f := range readAll(t, b.Boxes(), "u") {
		ids = append(ids, f.ID)
	}
	if want := []notify.ID{first, first + 5}; !slices.Equal(ids, want) {
		t.Errorf("the log has %v, want %v", ids, want)
	}
	if id := publish(t, b, draft("new", `2`))[0].ID; id <= first {
		t.Errorf("a user's first id is %d, after one from %d on was undone", id, first)
	}
}

func TestKeysExpireAfterAnUndoneRequest(t *testing.T) {
	t.Parallel()
	server := redistest.StartAlone(t)
	rdb := client(t, server.Addr)
	b := New(rdb, Options{Budget: patience})
	if _, err := b.Boxes().Recall(t.Context(), "u", publish(t, b, draft("u", `1`))[0].ID); err != nil {
		t.Fatal(err)
	}
	publishUndone(t, b, server, draft("u", `2`), draft("new", `1`)) // deletes the empty logs
	publish(t, b, draft("u", `3`))
	for _, key := range []string{b.keys.Log("u"), b.keys.State("u"), b.keys.State("new")} {
		if life, err := rdb.PTTL(t.Context(), key).Result(); err != nil || life == -1 {
			t.Errorf("%s does not expire; %v", key, err)
		}
	}
}

// On a Cluster a request is undone for one user, so here it fails at that user's second draft.
func TestAnUndoneRequestOnACluster(t *testing.T) {
	t.Parallel()
	rdb := clusterClient(t, redistest.StartCluster(t, 3, false))
	b, ctx := New(rdb, Options{Budget: patience}), t.Context()
	ahead := publish(t, b, draft("u", `1`))[0].ID + notify.ID(time.Hour.Milliseconds())
	rdb.HSet(ctx, b.keys.State("u"), "last", int64(ahead)) // ids now count up, as they do within a millisecond
	drafts := []notify.Draft{draft("other", `1`)}
	for _, user := range []string{"u", "new"} {
		rdb.Set(ctx, b.keys.Changes(user), "no zset", 0)
		drafts = append(drafts, draft(user, `2`), groupEvent(user, "k", "ana"))
	}
	idem := Idempotency{Client: "c", Key: "k", Print: "p", Unique: true}
	wantLengths := func(want ...int64) {
		t.Helper()
		for i, user := range []string{"other", "u", "new"} {
			if n, err := rdb.XLen(ctx, b.keys.Log(user)).Result(); n != want[i] {
				t.Errorf("%s has %d notifications, want %d; %v", user, n, want[i], err)
			}
			for _, key := range []string{b.keys.Log(user), b.keys.State(user)} {
				if life, err := rdb.PTTL(ctx, key).Result(); err != nil || life == -1 {
					t.Errorf("%s does not expire; %v", key, err)
				}
			}
		}
	}
	r, _, err := b.Publish(ctx, drafts, idem)
	if err != nil || r[0].Err != nil || r[1].Err == nil || r[3].Err == nil {
		t.Fatalf("%+v, %v; want errors only for the users with a broken key", r, err)
	}
	wantLengths(1, 1, 0)

	rdb.Del(ctx, b.keys.Changes("u"))
	rdb.Del(ctx, b.keys.Changes("new"))
	if r, _, err = b.Publish(ctx, drafts, idem); err != nil || r[1].ID != ahead+2 {
		t.Errorf("the retry got %+v, %v; want the id %d, after one that was undone", r, err, ahead+2)
	}
	wantLengths(1, 3, 2)
}
