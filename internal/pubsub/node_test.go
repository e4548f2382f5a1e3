package pubsub_test

import (
	"context"
	"testing"

	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/pubsub"
	"herald/internal/testing/brokertest"
)

const patience = brokertest.Patience

var (
	client        = brokertest.Client
	clusterClient = brokertest.ClusterClient
	usersOf       = brokertest.UsersOf
	draft         = brokertest.Draft
	publish       = brokertest.Publish[broker.Idempotency, broker.Receipt]
)

// node is the subscription under test, and the broker whose scripts send messages to it.
type node struct {
	*pubsub.Bus
	brokertest.Publisher[broker.Idempotency, broker.Receipt]
	boxes *inbox.Boxes
	rdb   redis.UniversalClient
}

func newNode(rdb redis.UniversalClient, o broker.Options) *node {
	b := broker.New(rdb, o)
	return &node{Bus: b.Bus(), Publisher: b, boxes: b.Boxes(), rdb: rdb}
}

func (n *node) readUpTo(ctx context.Context, user, device string, id notify.ID) (inbox.State, error) {
	return n.boxes.Apply(ctx, inbox.Change{UserID: user, Device: device, Kind: inbox.ReadUpTo, UpTo: id})
}

func listen(t *testing.T, n *node, addr string) *brokertest.Ear {
	return brokertest.Listen(t, n.Bus, brokertest.Subscriber(t, addr), nil)
}
