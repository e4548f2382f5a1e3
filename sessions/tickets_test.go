package sessions

import (
	"context"
	"fmt"
	"log/slog"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// ticketNode is a node's TicketStore, running.
type ticketNode struct {
	*TicketStore
	mu   sync.Mutex
	keys []SharedKey // guarded by mu
}

func startTickets(t *testing.T, rdb *redis.Client) *ticketNode {
	n := &ticketNode{}
	n.TicketStore = NewTicketStore(rdb, func(keys []SharedKey) {
		n.mu.Lock()
		defer n.mu.Unlock()
		n.keys = keys
	}, patient(Options{}), slog.New(slog.DiscardHandler))
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	go func() { n.Run(ctx); close(done) }()
	t.Cleanup(func() { cancel(); <-done })
	return n
}

// subscribed is what happens when the node has subscribed: it returns when the node knows all
// revocations.
func (n *ticketNode) subscribed(t *testing.T) *ticketNode {
	t.Helper()
	n.Subscribed()
	await.True(t, "the revocations are read", func() bool { return n.Valid("", "") })
	return n
}

func (n *ticketNode) signing() SharedKey {
	n.mu.Lock()
	defer n.mu.Unlock()
	if len(n.keys) == 0 {
		return SharedKey{}
	}
	return n.keys[0]
}

func TestAllNodesGetTheSameKeys(t *testing.T) {
	rdb := redistest.Start(t).Client()
	nodes := make([]*ticketNode, 8)
	together := sync.WaitGroup{}
	for i := range nodes {
		together.Go(func() { nodes[i] = startTickets(t, rdb) })
	}
	together.Wait()
	for _, n := range nodes {
		await.True(t, "a key", func() bool { return n.signing() != SharedKey{} })
		if n.signing() != nodes[0].signing() || len(n.keys) != 3 {
			t.Errorf("signs with %v, another node with %v", n.signing().ID, nodes[0].signing().ID)
		}
	}
	for _, k := range nodes[0].keys {
		ttl := rdb.PTTL(t.Context(), signingKey(nodes[0].TicketStore.keys, int64(k.ID))).Val()
		if ttl <= 3*time.Hour || ttl > 4*time.Hour || k.Secret == [32]byte{} {
			t.Errorf("the key of period %d expires in %v", k.ID, ttl)
		}
	}
}

func TestANodeKnowsWhatWasRevokedBeforeItsStart(t *testing.T) {
	onBoth(t, Options{}, func(t *testing.T, rdb *redis.Client, s *Store) {
		_, one := create(t, s, "42", nil)
		_, other := create(t, s, "42", nil)
		_, all := create(t, s, "auth0|5f", nil)
		if err := s.Revoke(t.Context(), one.Handle); err != nil {
			t.Fatal(err)
		}
		if _, err := s.RevokeAll(t.Context(), "auth0|5f"); err != nil {
			t.Fatal(err)
		}
		n := startTickets(t, rdb).subscribed(t)
		for name, c := range map[string]struct {
			Session
			want bool
		}{"revoked": {one, false}, "another of the user": {other, true}, "one of a user without any": {all, false}} {
			if got := n.Valid(c.UserID, c.Handle); got != c.want {
				t.Errorf("%s: valid is %v", name, got)
			}
		}
	})
}

// A node without its subscription does not hear revocations, so it must not decide.
func TestANodeThatCannotKnowTheRevocationsAcceptsNoTicket(t *testing.T) {
	t.Parallel()
	srv := redistest.Start(t)
	rdb := srv.Client()
	n := startTickets(t, rdb)
	if n.Valid("42", "") {
		t.Error("valid before the node has subscribed")
	}
	n.subscribed(t)
	n.Heard(Revocation{UserID: "42", Handles: []string{"heard"}})
	if n.Valid("42", "heard") || !n.Valid("42", "other") {
		t.Error("a revocation that was heard does not count, or counts for others")
	}
	srv.Kill()
	n.Subscribed()
	if n.Valid("42", "other") {
		t.Error("valid although revocations may have been missed")
	}
}

func TestARevocationIsRememberedForLongerThanATicketLives(t *testing.T) {
	m, rdb, s := onMini(t, Options{})
	for i := range 3 {
		m.SetTime(start.Add(time.Duration(i) * revokedMemory * 2 / 5))
		_, session := create(t, s, "42", nil)
		if err := s.Revoke(t.Context(), session.Handle); err != nil {
			t.Fatal(err)
		}
	}
	count := func() int64 { return rdb.ZCard(t.Context(), revokedKey(s.keys)).Val() }
	if n := count(); n != 3 {
		t.Errorf("%d are remembered, want 3", n)
	}
	m.SetTime(start.Add(revokedMemory + time.Minute))
	if _, err := s.RevokeAll(t.Context(), "43"); err != nil {
		t.Fatal(err)
	}
	if n := count(); n != 3 {
		t.Errorf("%d are remembered after the first is old, want 3", n)
	}
	m.SetTime(start.Add(3 * revokedMemory))
	if n := count(); n != 0 {
		t.Errorf("%d are remembered for ever", n)
	}
}

func TestManyRevocationsAreReadInParts(t *testing.T) {
	rdb := redistest.Start(t).Client()
	s := New(rdb, patient(Options{}))
	const many = 5000
	var members []redis.Z
	for i := range many {
		members = append(members, redis.Z{Score: float64(time.Now().UnixMilli()), Member: Handle(fmt.Sprint(i))})
	}
	if err := rdb.ZAdd(t.Context(), revokedKey(s.keys), members...).Err(); err != nil {
		t.Fatal(err)
	}
	n := startTickets(t, rdb).subscribed(t)
	for i := range many {
		if n.Valid("42", Handle(fmt.Sprint(i))) {
			t.Fatalf("revocation %d is not known", i)
		}
	}
}

func TestAKeyThatIsNoneIsNotUsed(t *testing.T) {
	_, rdb, _ := onMini(t, Options{})
	n := &ticketNode{TicketStore: NewTicketStore(rdb, func([]SharedKey) { t.Error("used") }, patient(Options{}), slog.New(slog.DiscardHandler))}
	period := time.Now().Unix() / int64(keyPeriod/time.Second)
	rdb.Set(t.Context(), signingKey(n.TicketStore.keys, period), "secret", 0)
	if _, err := n.readKeys(t.Context()); err == nil || !strings.Contains(err.Error(), "not 32 bytes") || strings.Contains(err.Error(), "secret") {
		t.Errorf("got %v", err)
	}
}

// rejecting is a Redis that answers every pipeline with an error.
type rejecting struct {
	redis.UniversalClient
	err   error
	asked func()
}

func (r rejecting) Pipelined(ctx context.Context, _ func(redis.Pipeliner) error) ([]redis.Cmder, error) {
	r.asked()
	cmd := redis.NewCmd(ctx)
	cmd.SetErr(r.err)
	return []redis.Cmder{cmd}, r.err
}

func TestAReplicaIsAskedForTheKeysLessAndLessOften(t *testing.T) {
	server := redistest.Start(t).Client()
	for text, want := range map[string][]int{
		"LOADING Redis is loading the dataset in memory":        {0, 1, 2, 3, 4, 5, 6, 7},
		"READONLY You can't write against a read only replica.": {0, 1, 3, 7, 15, 30, 45, 60},
	} {
		reply := server.Eval(t.Context(), "return redis.error_reply(ARGV[1])", nil, text).Err() // with go-redis's type
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			began, seconds := time.Now(), []int{}
			rdb := rejecting{err: reply, asked: func() {
				if seconds = append(seconds, int(time.Since(began)/time.Second)); len(seconds) == len(want) {
					cancel()
				}
			}}
			NewTicketStore(rdb, nil, Options{}, slog.New(slog.DiscardHandler)).Run(ctx)
			if !slices.Equal(seconds, want) {
				t.Errorf("%s: asked at the seconds %v, want %v", text, seconds, want)
			}
		})
	}
}
