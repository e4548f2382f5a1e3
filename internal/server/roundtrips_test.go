package server

import (
	"context"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/limiter"
)

// scripts is a hook that records the first key of each script.
type scripts struct {
	mu   sync.Mutex
	keys []string // guarded by mu
}

func (s *scripts) DialHook(next redis.DialHook) redis.DialHook {
	return func(ctx context.Context, network, addr string) (net.Conn, error) { return next(ctx, network, addr) }
}

func (s *scripts) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		s.saw(cmd)
		return next(ctx, cmd)
	}
}

func (s *scripts) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) error {
		for _, cmd := range cmds {
			s.saw(cmd)
		}
		return next(ctx, cmds)
	}
}

func (s *scripts) saw(cmd redis.Cmder) {
	if args := cmd.Args(); cmd.Name() == "evalsha" && len(args) > 3 {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.keys = append(s.keys, args[3].(string))
	}
}

// take returns how often each kind of script was run since the last call, sorted.
func (s *scripts) take() (kinds []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, key := range s.keys {
		for prefix, kind := range map[string]string{"session:": "session", "ratelimit:": "limit", "user:{42}:log": "log state"} {
			if strings.HasPrefix(key, prefix) {
				kinds = append(kinds, kind)
			}
		}
	}
	s.keys = nil
	slices.Sort(kinds)
	return kinds
}

// count returns how many scripts ran on keys with the prefix. The node runs others in the background.
func (s *scripts) count(prefix string) (n int) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, key := range s.keys {
		if strings.HasPrefix(key, prefix) {
			n++
		}
	}
	return n
}

func TestWhatAConnectAsksOfRedis(t *testing.T) {
	t.Parallel()
	most := limiter.Limit{N: 1000, Per: time.Minute}
	h := newTestServer(t, withLimits(most, most, limiter.Limit{}))
	h.awaitTickets()
	cookie := h.cookie("42")
	ticket := h.connectWith(cookie, "").next().Ticket // loads the scripts
	asked := &scripts{}
	h.client.AddHook(asked)
	h.connectWith(cookie, "").next()
	if got := asked.take(); !slices.Equal(got, []string{"limit", "log state", "session"}) {
		t.Errorf("by cookie: %q", got)
	}
	if c, status := h.returning("?ticket=" + ticket); c == nil {
		t.Fatalf("by ticket: %d", status)
	} else {
		c.next()
	}
	if got := asked.take(); !slices.Equal(got, []string{"log state"}) {
		t.Errorf("by ticket: %q", got)
	}
}

func TestAFilteredInboxTakesFewRoundTrips(t *testing.T) {
	t.Parallel()
	h := newTestServer(t, func(p *testOptions) { p.log = 100 })
	h.request("POST", "/notify", `{"userId":"u","kind":"rare","message":1}`)
	for range 50 {
		h.request("POST", "/notify", `{"userId":"u","kind":"common","message":2}`)
	}
	asked := &scripts{}
	h.client.AddHook(asked)
	if _, body := h.request("GET", "/users/u/inbox?before=&kind=rare&limit=1", ""); !strings.Contains(body, `"kind":"rare"`) {
		t.Error(body)
	}
	if n := asked.count("user:{u}:"); n != 2 { // the state, and storing the index
		t.Errorf("%d scripts were run", n)
	}
}
