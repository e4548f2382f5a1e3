package broker

import (
	"context"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/testing/redistest"
)

// A request can be small, and still make Redis announce much that was stored before.
func TestRoomIsReservedForWhatWasStoredBefore(t *testing.T) {
	t.Parallel()
	ctx := t.Context()
	rdb := client(t, redistest.StartAlone(t).Addr)
	b := New(rdb, Options{Budget: patience})

	var reserved int
	node := inbox.Node{Clock: b.clockOf, LatestClock: b.bus.Clock, Sharded: b.bus.Sharded, Failed: b.suspect}
	node.Reserve = func(_ context.Context, bytes int) (func(), error) {
		reserved = bytes
		return func() {}, nil
	}
	boxes := inbox.New(rdb, node, b.o.forInbox())

	for _, actor := range []string{"ana", "bo", "cy"} {
		event := groupEvent("u", "k", actor)
		event.Group.Actor.Avatar = "https://example.com/" + strings.Repeat("a", 1000)
		event.Message = []byte(`{"actions":[{"id":"yes"}],"text":"` + strings.Repeat("x", 5000) + `"}`)
		publish(t, b, event)
	}

	subscription := rdb.PSubscribe(ctx, "user:*")
	defer func() { _ = subscription.Close() }()
	if _, err := subscription.Receive(ctx); err != nil {
		t.Fatal(err)
	}

	expectEnoughRoom := func(change string, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}

		announced := 0
		for announced < 1<<10 { // the frames about counts are tiny
			message, err := subscription.ReceiveTimeout(ctx, patience)
			if err != nil {
				t.Fatal(err)
			}
			announced = len(message.(*redis.Message).Payload)
		}

		if reserved+frameOverhead < announced {
			t.Errorf("%s has announced %d bytes, but reserved %d", change, announced, reserved)
		}
	}

	events := []notify.Draft{groupEvent("u", "k", ""), groupEvent("v", "k", "")}
	reserved = announcedBytes(events) / len(events)
	id := publish(t, b, events...)[0].ID
	expectEnoughRoom("an event without an actor", nil)

	_, _, err := boxes.RecallEvent(ctx, "u", id)
	expectEnoughRoom("a recall", err)

	_, err = boxes.Act(ctx, "u", "device", id, "yes")
	expectEnoughRoom("an action", err)

	_, _, err = boxes.UpdateMessage(ctx, "u", id, []byte("1"))
	expectEnoughRoom("an edit", err)

}
