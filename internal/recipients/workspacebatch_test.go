package recipients

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
	"herald/internal/testing/redistest"
)

// beforeTrip is a hook that is called with the name of each round trip's first command.
type beforeTrip func(command string)

func (beforeTrip) DialHook(next redis.DialHook) redis.DialHook { return next }

func (f beforeTrip) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		f(cmd.Name())

		return next(ctx, cmd)
	}
}

func (f beforeTrip) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) error {
		f(cmds[0].Name())

		return next(ctx, cmds)
	}
}

func succeed(t *testing.T, err error) {
	t.Helper()

	if err != nil {
		t.Fatal(err)
	}
}

// optInEverywhere turns on the email of "news.daily" in n of ana's workspaces.
func optInEverywhere(t *testing.T, s *Store, n int) {
	t.Helper()

	for i := range n {
		_, err := s.UpdateWorkspace(t.Context(), "ana", fmt.Sprint("w", i), func(d *Document) error {
			return d.Patch([]byte(`{"channels":{"news.daily":{"email":true}}}`))
		})
		succeed(t, err)
	}
}

func wantOptIns(t *testing.T, s *Store, want int) {
	t.Helper()

	documents, err := s.GetWorkspaces(t.Context(), "ana")
	succeed(t, err)

	got := 0
	for _, d := range documents {
		if d.Channels["news.daily"][Email] {
			got++
		}
	}

	if got != want {
		t.Errorf("%d workspaces have the opt-in, want %d", got, want)
	}
}

func TestUnsubscribingAndReturningWriteWorkspacesInBatches(t *testing.T) {
	t.Parallel()
	const workspaces, maxTrips = 120, 30

	catalogue, err := ParseCatalogue([]byte(`[{"kind":"news.*"},{"kind":"news.urgent"}]`))
	succeed(t, err)

	for _, kind := range []string{"", "news.daily", "news.*"} {
		ctx, rdb := t.Context(), redistest.StartAlone(t).Client()
		s := NewStore(rdb, redisx.Keyspace{}, time.Minute)
		s.SetCatalogue(catalogue)
		optInEverywhere(t, s, workspaces)

		trips := 0
		rdb.AddHook(beforeTrip(func(string) { trips++ }))
		check := func(step string, err error, optIns int) {
			succeed(t, err)
			if trips > maxTrips {
				t.Errorf("kind %q: %s took %d round trips", kind, step, trips)
			}

			wantOptIns(t, s, optIns)
			trips = 0
		}

		token, err := s.UnsubscribeFrom(ctx, "ana", UnsubscribeScope{Kind: kind})
		check("the unsubscribe", err, 0)

		err = s.Undo(ctx, "ana", token)
		check("the undo", err, workspaces)

		_, err = s.UnsubscribeFrom(ctx, "ana", UnsubscribeScope{Kind: kind})
		check("the second unsubscribe", err, 0)

		_, _, err = s.Resubscribe(ctx, "ana", Resubscription{UserAsked: true})
		check("the resubscribe", err, workspaces)
	}
}

func TestRemainingUnsubscribeInheritsTheOptInsOfAllWorkspaces(t *testing.T) {
	t.Parallel()
	ctx, s := t.Context(), NewStore(redistest.Start(t).Client(), redisx.Keyspace{}, time.Minute)
	optInEverywhere(t, s, 5)

	for _, kind := range []string{"news.daily", ""} {
		_, err := s.UnsubscribeFrom(ctx, "ana", UnsubscribeScope{Kind: kind})
		succeed(t, err)
	}

	_, _, err := s.Resubscribe(ctx, "ana", Resubscription{Kind: "news.daily"})
	succeed(t, err)
	wantOptIns(t, s, 0)

	_, _, err = s.Resubscribe(ctx, "ana", Resubscription{})
	succeed(t, err)
	wantOptIns(t, s, 5)
}

func TestUnsubscribeKeepsAConcurrentChangeOfAWorkspace(t *testing.T) {
	t.Parallel()
	ctx, server := t.Context(), redistest.StartAlone(t)
	other := NewStore(server.Client(), redisx.Keyspace{}, time.Minute)
	optInEverywhere(t, other, 5)

	mute := sync.OnceFunc(func() {
		for i := range 3 {
			_, err := other.UpdateWorkspace(ctx, "ana", fmt.Sprint("w", i), func(d *Document) error { return d.Patch([]byte(`{"muted":["tips"]}`)) })
			succeed(t, err)
		}
	})

	rdb := server.Client()
	rdb.AddHook(beforeTrip(func(command string) {
		if command == "evalsha" {
			mute()
		}
	}))
	s := NewStore(rdb, redisx.Keyspace{}, time.Minute)

	succeed(t, s.UnsubscribeBy(ctx, "ana", ByLink))
	wantOptIns(t, s, 0)

	_, _, err := s.Resubscribe(ctx, "ana", Resubscription{})
	succeed(t, err)
	wantOptIns(t, s, 5)

	documents, err := s.GetWorkspaces(ctx, "ana")
	succeed(t, err)

	for i := range 5 {
		if muted := documents[fmt.Sprint("w", i)].Muted; slices.Contains(muted, "tips") != (i < 3) {
			t.Errorf("w%d has muted %q", i, muted)
		}
	}
}

func TestAnUnsubscribeDuringAnImportOrAPutStillHolds(t *testing.T) {
	t.Parallel()
	body := []byte(`{"channels":{"news.daily":{"email":true}}}`)

	for name, write := range map[string]func(*Store) error{
		"import": func(s *Store) error {
			d, err := ParseWorkspaceDocument(body)
			succeed(t, err)

			return s.ImportWorkspaces(t.Context(), []WorkspaceImport{{"ana", "w0", d}, {"ana", "w1", d}})
		},
		"put": func(s *Store) error {
			_, err := s.UpdateForBackend(t.Context(), "ana", "w0", body, (*Document).Replace)

			return err
		},
	} {
		t.Run(name, func(t *testing.T) {
			server := redistest.StartAlone(t)
			other := NewStore(server.Client(), redisx.Keyspace{}, time.Minute)
			unsubscribe := sync.OnceFunc(func() { succeed(t, other.UnsubscribeBy(t.Context(), "ana", ByLink)) })

			rdb := server.Client()
			rdb.AddHook(beforeTrip(func(command string) {
				if command == "evalsha" {
					unsubscribe()
				}
			}))

			succeed(t, write(NewStore(rdb, redisx.Keyspace{}, time.Minute)))
			wantOptIns(t, other, 0)
		})
	}
}

func TestAPutDuringAnUnsubscribeDoesNotOverrideIt(t *testing.T) {
	t.Parallel()

	catalogue, err := ParseCatalogue([]byte(`[{"kind":"news.*"},{"kind":"news.urgent"}]`))
	succeed(t, err)

	for _, kind := range []string{"", "news.daily", "news.*"} {
		t.Run(kind, func(t *testing.T) {
			server := redistest.StartAlone(t)
			other := NewStore(server.Client(), redisx.Keyspace{}, time.Minute)
			put := sync.OnceFunc(func() {
				body := []byte(`{"channels":{"news.daily":{"email":true}}}`)
				_, err := other.UpdateForBackend(t.Context(), "ana", "w0", body, (*Document).Replace)
				succeed(t, err)
			})

			rdb := server.Client()
			rdb.AddHook(beforeTrip(func(command string) {
				if command == "evalsha" {
					put()
				}
			}))
			s := NewStore(rdb, redisx.Keyspace{}, time.Minute)
			s.SetCatalogue(catalogue)

			_, err := s.unsubscribe(t.Context(), "ana", UnsubscribeScope{Kind: kind}, ByLink)
			succeed(t, err)
			wantOptIns(t, other, 0)
		})
	}
}
