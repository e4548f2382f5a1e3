package pubsub

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// server does what Redis does with a connection's commands.
type server struct {
	routes *routes
	users  Users

	mu       sync.Mutex
	channels map[string]bool // guarded by mu
	patterns map[string]bool // guarded by mu
}

// serve does everything that is queued.
func (s *server) serve(t *testing.T) {
	for rest := s.routes.take(s.users); len(rest) > 0; {
		words, size := command(rest)
		if rest = rest[size:]; size <= 0 || len(words) < 2 {
			t.Fatalf("queued %q", rest)
		}
		runtime.Gosched() // what follows is on its way
		s.mu.Lock()
		for _, name := range words[1:] {
			switch words[0] {
			case "SUBSCRIBE":
				s.channels[name] = true
			case "UNSUBSCRIBE":
				delete(s.channels, name)
			case "PSUBSCRIBE":
				s.patterns[name] = true
			case "PUNSUBSCRIBE":
				delete(s.patterns, name)
			}
		}
		s.mu.Unlock()
		if words[0] == "PING" {
			fence, err := strconv.ParseUint(words[1], 10, 64)
			if err != nil {
				t.Fatal(err)
			}
			s.routes.confirm(fence)
		}
	}
}

// command reads the command at the beginning of b.
func command(b []byte) (words []string, size int) {
	n, size := number(b, '*')
	for range n {
		text, more := bulk(b[size:])
		if more <= 0 {
			return nil, 0
		}
		words = append(words, string(text))
		size += more
	}
	return words, size
}

// hears reports whether a message for the user would arrive.
func (s *server) hears(id string) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.channels[channel(id)] || s.patterns[channelPattern]
}

// subscribed returns the users whose channels are subscribed.
func (s *server) subscribed() (ids []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for name := range s.channels {
		if id, ok := plainNames.cut(name); ok && id[0] != '!' {
			ids = append(ids, id)
		}
	}
	slices.Sort(ids)
	return ids
}

// Quick joins and leaves, with a linger of nothing, against a model of Redis: each user whom Follow has
// confirmed hears everything until the socket leaves, and at the end exactly those are
// subscribed who are here. The coverage changes all the time.
func TestQuickJoinsAndLeavesEndWithTheRightSubscriptions(t *testing.T) {
	const workers, pairs, users = 20, 5000, 300
	o := Options{Routing: RouteUser}
	here := sockets()
	s := &server{routes: newRoutes(plainNames, o), users: here, channels: map[string]bool{}, patterns: map[string]bool{}}
	s.routes.begin(here, []string{"herald:revoked"}, nil)
	ctx, cancel := context.WithCancel(t.Context())
	done := make(chan struct{})
	var joins atomic.Int64
	go func() {
		defer close(done)
		coverages := []coverage{{channels: true}, {pattern: true}, {pattern: true, channels: true}}
		for i := 0; ctx.Err() == nil; i++ {
			s.serve(t)
			s.routes.sweep(here, time.Duration(i))
			s.routes.cover(coverages[int(joins.Load())/200%len(coverages)])
			runtime.Gosched()
		}
	}()
	var wg sync.WaitGroup
	for w := range uint64(workers) {
		wg.Go(func() {
			random := rand.New(rand.NewPCG(1, w))
			for range pairs {
				joins.Add(1)
				id := strconv.Itoa(random.IntN(users))
				here.join(id)
				if fence := s.routes.follow(id); fence != 0 {
					if err := s.routes.await(ctx, fence); err != nil {
						t.Error(err)
					}
				}
				if !s.hears(id) {
					t.Errorf("%s is here, and not subscribed", id)
				}
				here.leave(id)
				runtime.Gosched() // with the pattern no worker waits, and the server must get its turn
			}
		})
	}
	wg.Wait()
	cancel()
	<-done
	for i := range 10 {
		here.join(strconv.Itoa(i))
		s.routes.follow(strconv.Itoa(i))
	}
	for _, want := range []coverage{{channels: true}, {pattern: true}, {channels: true}} {
		s.routes.cover(want)
		for i := range 3 {
			s.serve(t)
			s.routes.sweep(here, time.Hour+time.Duration(i))
		}
		s.serve(t)
		ids := here.ids()
		if !want.channels {
			ids = nil
		}
		if got := s.subscribed(); !slices.Equal(got, ids) || s.patterns[channelPattern] != want.pattern {
			t.Errorf("%+v: subscribed to %v and %v, want %v", want, got, s.patterns, ids)
		}
	}
}

// A client that is back within the linger costs Redis nothing.
func TestTheChannelsOfAUserLinger(t *testing.T) {
	here := sockets("1")
	s := &server{routes: newRoutes(plainNames, Options{Routing: RouteUser, Linger: 30 * time.Second}), users: here, channels: map[string]bool{}, patterns: map[string]bool{}}
	s.routes.begin(here, []string{"herald:revoked"}, nil)
	s.serve(t)
	sweep := func(seconds int, want int) {
		t.Helper()
		s.routes.sweep(here, time.Duration(seconds)*time.Second)
		s.serve(t)
		if got := len(s.subscribed()); got != want {
			t.Errorf("after %d s: %d users are subscribed, want %d", seconds, got, want)
		}
	}
	here.leave("1")
	sweep(100, 1)
	sweep(129, 1)
	here.join("1")
	if fence := s.routes.follow("1"); fence != 0 {
		t.Error("it is subscribed again")
	}
	here.leave("1")
	sweep(150, 1)
	here.join("1") // and follow comes late
	sweep(170, 1)
	here.leave("1")
	sweep(200, 1)
	sweep(229, 1)
	sweep(246, 0)
}

// A change between pattern and channels loses nothing and doubles nothing, ephemeral
// notifications included, which have no id by which a node could tell.
func TestAChangeOfRoutingLosesAndDoublesNothing(t *testing.T) {
	t.Parallel()
	const users, publishers, changes = 50, 4, 30
	rdb := client(t, redistest.Start(t).Addr)
	b := newBus(rdb, calm(RoutePattern))
	here := sockets()
	for i := range users {
		here.join(strconv.Itoa(i))
	}
	heard := map[string]int{} // owned by Listen until it returns
	subscribed, last := make(chan struct{}), make(chan struct{})
	stopListening := listen(t, b, NewSubscriber(rdb.Options()), Handlers{
		Deliver: func(_ string, m notify.Frame) {
			heard[strings.Clone(m.JSON[strings.LastIndexByte(m.JSON, ':')+1:])]++
		},
		Subscribed: func() { close(subscribed) }, Users: here,
		Channels: map[string]func(string){"last": func(string) { close(last) }},
	})
	next(t, subscribed)

	var stop atomic.Bool
	var published atomic.Int64
	var wg sync.WaitGroup
	for range publishers {
		wg.Go(func() {
			for !stop.Load() {
				n := published.Add(1)
				frame := fmt.Appendf(nil, `%s%d,"prev":0,"ts":1,"message":%[2]d}`, notify.StoredHead, n)
				if n%2 == 0 {
					frame = notify.AppendEphemeral(nil, &notify.Draft{Message: strconv.AppendInt(nil, n, 10)}, 1)
				}
				if err := rdb.Publish(t.Context(), channel(strconv.Itoa(int(n%users))), frame).Err(); err != nil {
					t.Error(err)
					return
				}
			}
		})
	}
	for i := range changes {
		want := coverage{pattern: i%2 == 1, channels: i%2 == 0}
		b.routes.cover(want)
		await.True(t, "the change", func() bool { has, _ := b.routes.state(); return has == want })
		before := published.Load()
		await.True(t, "more messages", func() bool { return published.Load() >= before+100 })
	}
	stop.Store(true)
	wg.Wait()
	rdb.Publish(t.Context(), "last", "")
	next(t, last)
	stopListening()
	for n, all := 1, int(published.Load()); n <= all; n++ {
		if times := heard[strconv.Itoa(n)+"}"]; times != 1 {
			t.Errorf("message %d of %d arrived %d times", n, all, times)
		}
	}
}

// A subscription that is lost comes back with the channels of everyone who is here.
func TestALostSubscriptionFollowsTheSameUsersAgain(t *testing.T) {
	t.Parallel()
	srv := redistest.Start(t)
	n := joinServer(t, srv, calm(RouteUser), "1")
	n.join(t, "2")
	for range 3 {
		cut(t, srv)
		next(t, n.subscribed)
		for _, id := range n.here.ids() {
			n.reaches(t, id)
		}
		n.join(t, strconv.Itoa(len(n.here.ids())+1))
	}
}

// Without an answer the caller refuses the stream, instead of opening a deaf one.
func TestFollowFailsWhileRedisIsSilent(t *testing.T) {
	t.Parallel()
	srv := redistest.Start(t)
	o := calm(RouteUser)
	o.Budget = 100 * time.Millisecond
	n := joinServer(t, srv, o, "1", "2")
	srv.Stop()
	if err := n.Follow(t.Context(), "1"); err != nil {
		t.Errorf("a user who is subscribed: %v", err)
	}
	if err := n.Follow(t.Context(), "3"); !errors.Is(err, redisx.ErrUnavailable) {
		t.Errorf("a new user: %v", err)
	}
	srv.Continue()
	n.admit(t, "3")
}
