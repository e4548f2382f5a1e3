package app_test

import (
	"testing"

	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

func TestOpenConnectionsAreToldOfALostSubscription(t *testing.T) {
	t.Parallel()

	for _, routing := range []string{"pattern", "user"} {
		t.Run(routing, func(t *testing.T) {
			t.Parallel()

			server := redistest.Start(t)
			g := apptest.Start(t, "REDIS_URL="+server.URL(), "HERALD_ROUTING="+routing)

			u := &quietUser{t: t, name: "ana", writes: g, on: g}
			pages := []*apptest.Page{u.open("ws", ""), u.open("events", "&quiet=1")}

			for lost := range 3 {
				if lost > 0 {
					killSubscriptions(t, server)
				}

				expectMissed(u, lost, pages...)
			}

			expectMissed(u, 0, u.open("ws", ""))
		})
	}
}

func TestOpenConnectionsAreToldOfTheirShardsLostSubscription(t *testing.T) {
	t.Parallel()

	cluster := redistest.StartCluster(t, 3, false)
	g := apptest.Start(t, "REDIS_URL="+cluster.URL(), "HERALD_ROUTING=user")

	// The user's shard must not have the node's ordinary channels, whose loss concerns all users.
	for _, name := range []string{"ana", "bo", "cy", "dan", "eve", "fay", "gus"} {
		u := &quietUser{t: t, name: name, writes: g, on: g}
		page := u.open("ws", "")

		for _, shard := range cluster.Primaries {
			hasUser := len(shard.Client().PubSubShardChannels(t.Context(), "*{"+name+"}*").Val()) > 0
			hasOrdinary := len(shard.Client().PubSubChannels(t.Context(), "*").Val()) > 0

			if hasUser && !hasOrdinary {
				expectMissed(u, 0, page)
				killSubscriptions(t, shard)
				expectMissed(u, 1, page)

				return
			}
		}
	}

	t.Fatal("no user is on a shard without the ordinary channels")
}

func killSubscriptions(t *testing.T, server *redistest.Server) {
	t.Helper()

	err := server.Client().ClientKillByFilter(t.Context(), "TYPE", "pubsub").Err()
	if err != nil {
		t.Fatal(err)
	}
}

// expectMissed waits for a number of missed frames on each page. An ephemeral notification that is published after
// them must arrive, and no further missed frame may come before it.
func expectMissed(u *quietUser, want int, pages ...*apptest.Page) {
	u.t.Helper()

	for _, page := range pages {
		await.True(u.t, "the missed frame", func() bool { return len(page.Frames("missed")) >= want })
	}

	u.settle(pages...)

	for _, page := range pages {
		if got := len(page.Frames("missed")); got != want {
			u.t.Fatalf("got %d missed frames, want %d", got, want)
		}
	}
}
