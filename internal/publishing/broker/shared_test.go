package broker

import (
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/brokertest"
)

const day = 24 * time.Hour

const patience = brokertest.Patience

var (
	client        = brokertest.Client
	clusterClient = brokertest.ClusterClient
	onAllServers  = brokertest.OnAllServers
	usersOf       = brokertest.UsersOf
	logKey        = brokertest.LogKey
	stateKey      = brokertest.StateKey
	draft         = brokertest.Draft
	planned1s     = brokertest.Planned1s
	groupEvent    = brokertest.GroupEvent
	groupsOf      = brokertest.GroupsOf
	readAll       = brokertest.ReadAll
	publish       = brokertest.Publish[Idempotency, Receipt]
)

type shownGroup = brokertest.ShownGroup

func onBoth[C redis.UniversalClient](t *testing.T, f func(*testing.T, C)) { brokertest.OnBoth(t, f) }

func listen(t *testing.T, b *Broker, addr string) *brokertest.Ear {
	return brokertest.Listen(t, b.bus, brokertest.Subscriber(t, addr), nil)
}
