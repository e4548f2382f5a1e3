package pubsub

import (
	"strconv"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// So many users need several writes to subscribe, and a sweep gives up its lock several times.
func TestThousandsOfUsersAreSubscribedAndGivenUp(t *testing.T) {
	t.Parallel()
	server := redistest.StartAlone(t)
	rdb := server.Client()

	users := make([]string, 2000)
	for i := range users {
		users[i] = strconv.Itoa(i)
	}

	subscribed := func() int { return len(rdb.PubSubChannels(t.Context(), "user:[0-9]*:events").Val()) }

	n := joinServer(t, server, calm(RouteUser), users...)
	if got := subscribed(); got != len(users) {
		t.Fatalf("%d of %d users are subscribed", got, len(users))
	}

	nobody := sockets()
	n.routes.sweep(nobody, time.Second)
	n.routes.sweep(nobody, 2*patience)
	await.True(t, "all channels to be given up", func() bool { return subscribed() == 0 })
}
