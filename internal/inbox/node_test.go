package inbox_test

import (
	"context"
	"flag"
	"testing"

	"github.com/redis/go-redis/v9"
	"go.uber.org/goleak"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/testing/brokertest"
	"herald/internal/testing/redistest"
)

func TestMain(m *testing.M) {
	_ = flag.Set("test.parallel", "6") // most tests wait for redis-servers
	goleak.VerifyTestMain(redistest.Settled(m))
}

// TestOnACluster runs tests of one server against three, where each user's keys are on one.
func TestOnACluster(t *testing.T) {
	t.Parallel()
	brokertest.OnACluster(t, map[string]func(*testing.T, redis.UniversalClient){
		"pages are bounded in bytes": pagesAreBoundedInBytes, "lost marks": lostMarks,
		"read mark": markReadOnACluster, "receipts": receipts[redis.UniversalClient],
	})
}

const patience = brokertest.Patience

var (
	client        = brokertest.Client
	clusterClient = brokertest.ClusterClient
	usersOf       = brokertest.UsersOf
	logKey        = brokertest.LogKey
	stateKey      = brokertest.StateKey
	draft         = brokertest.Draft
	collapsing    = brokertest.Collapsing
	planned1s     = brokertest.Planned1s
	groupEvent    = brokertest.GroupEvent
	groupIn       = brokertest.GroupIn
	groupsOf      = brokertest.GroupsOf
	readAll       = brokertest.ReadAll
	publish       = brokertest.Publish[broker.Idempotency, broker.Receipt]
)

type shownGroup = brokertest.ShownGroup

func onBoth[C redis.UniversalClient](t *testing.T, f func(*testing.T, C)) { brokertest.OnBoth(t, f) }

// node is the inboxes under test, and the broker that publishes to them.
type node struct {
	*inbox.Boxes
	brokertest.Publisher[broker.Idempotency, broker.Receipt]
	broker *broker.Broker
	rdb    redis.UniversalClient
	o      broker.Options
	keys   inbox.Keys
}

func newNode(rdb redis.UniversalClient, o broker.Options) *node {
	b := broker.New(rdb, o)
	return &node{Boxes: b.Boxes(), Publisher: b, broker: b, rdb: rdb, o: o, keys: inbox.Keys{Keyspace: o.Keys}}
}

func (n *node) readUpTo(ctx context.Context, user, device string, id notify.ID) (inbox.State, error) {
	return n.Apply(ctx, inbox.Change{UserID: user, Device: device, Kind: inbox.ReadUpTo, UpTo: id})
}

func (n *node) seenUpTo(ctx context.Context, user string, id notify.ID) (inbox.State, error) {
	return n.Apply(ctx, inbox.Change{UserID: user, Kind: inbox.SeenUpTo, UpTo: id})
}

func (n *node) markEach(ctx context.Context, user, device string, m notify.MarkRequest) (inbox.State, error) {
	return n.Apply(ctx, inbox.Change{UserID: user, Device: device, Kind: inbox.MarkEach, Marks: m})
}

func (n *node) ackUpTo(ctx context.Context, user, device string, id notify.ID) error {
	_, err := n.AcknowledgeRange(ctx, user, device, notify.Ack{UpTo: id})
	return err
}

func (n *node) update(ctx context.Context, user string, id notify.ID, message []byte) (revision int, err error) {
	revision, _, err = n.UpdateMessage(ctx, user, id, message)
	return revision, err
}

func (n *node) counts(ctx context.Context, user string, sel *notify.Selection) (inbox.Counts, error) {
	return n.CountThings(ctx, user, sel, nil)
}
