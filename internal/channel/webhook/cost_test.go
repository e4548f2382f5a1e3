package webhook

import (
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/publishing/broker"
	"herald/internal/redis/redisx"
)

// BenchmarkCost compares what Redis does for a publish, or for a publish that is then read, with and
// without the events about it. The rounds alternate, so both share what else the machine does. The
// events are sent too.
func BenchmarkCost(b *testing.B) {
	for _, c := range []struct {
		name, event string
		ttl         time.Duration
		read        bool
	}{
		{name: "read", event: Read, read: true},
		{name: "publish", event: Expired},
		{name: "publish-ttl", event: Expired, ttl: time.Hour},
	} {
		b.Run(c.name, func(b *testing.B) {
			key := secrets(b, "k")
			rdb := client(b)
			s := start(b, redisx.New(rdb), Options{URL: startReceiver(b, key[0], nil).URL, Secrets: key, Events: []string{c.event}})
			with := broker.Options{Budget: patience}
			if c.read {
				with.ReadEvents = s.ScriptEvents(Read)
			} else {
				with.ExpiryEvents = s.ScriptEvents(Expired)
			}
			sides := [2]side{newSide(client(b), broker.Options{Budget: patience}), newSide(rdb, with)}
			for b.Loop() {
				for i := range sides {
					sides[i].round(b, c.ttl, c.read)
				}
			}
			b.ReportMetric(sides[0].each(), "µs-without")
			b.ReportMetric(sides[1].each(), "µs-with")
			b.ReportMetric(float64(sides[0].took)/float64(sides[1].took), "rate-ratio")
		})
	}
}

// side is a broker on a Redis of its own.
type side struct {
	*broker.Broker
	rdb  redis.UniversalClient
	n    int
	cpu  float64 // seconds of Redis
	took time.Duration
}

func newSide(rdb redis.UniversalClient, o broker.Options) side {
	return side{Broker: broker.New(rdb, o), rdb: rdb}
}

// each returns the time of Redis's CPU for a notification, µs.
func (s *side) each() float64 { return s.cpu * 1e6 / float64(s.n) }

// round publishes 4,000 notifications to 1,000 users, 32 at a time.
func (s *side) round(b *testing.B, ttl time.Duration, read bool) {
	cpu, began := cpuOf(b, s.rdb), time.Now()
	var all sync.WaitGroup
	for worker := range 32 {
		all.Go(func() {
			for i := range 125 {
				user := strconv.Itoa((worker*125 + i) % 1000)
				_, _, err := s.Publish(b.Context(), []notify.Draft{{UserID: user, Message: []byte(`{"text":"Your order has shipped"}`), TTL: ttl}}, broker.Idempotency{})
				if err == nil && read {
					_, err = s.Boxes().Apply(b.Context(), inbox.Change{UserID: user, Device: "token", Kind: inbox.ReadUpTo, UpTo: notify.MaxID})
				}
				if err != nil {
					b.Error(err)
				}
			}
		})
	}
	all.Wait()
	s.n, s.took, s.cpu = s.n+4000, s.took+time.Since(began), s.cpu+cpuOf(b, s.rdb)-cpu
}

func cpuOf(b *testing.B, rdb redis.UniversalClient) (seconds float64) {
	info, err := rdb.Info(b.Context(), "cpu").Result()
	if err != nil {
		b.Fatal(err)
	}
	for line := range strings.Lines(info) {
		name, value, _ := strings.Cut(strings.TrimSpace(line), ":")
		if name == "used_cpu_sys" || name == "used_cpu_user" {
			v, _ := strconv.ParseFloat(value, 64)
			seconds += v
		}
	}
	return seconds
}
