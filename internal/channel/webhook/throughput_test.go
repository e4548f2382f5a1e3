package webhook

import (
	"net/http"
	"slices"
	"strconv"
	"sync"
	"testing"
	"time"

	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
)

// BenchmarkRate sends 1,000 events per second to 1,000 users' queues, and reports how long they take
// from Send to the receiver.
func BenchmarkRate(b *testing.B) {
	key := secrets(b, "k")
	var mu sync.Mutex
	var took []time.Duration // guarded by mu
	r := startReceiver(b, key[0], func(_ http.ResponseWriter, e received) {
		sent, _ := strconv.ParseInt(e.Data.ID, 10, 64)
		mu.Lock()
		defer mu.Unlock()
		took = append(took, time.Since(time.Unix(0, sent)))
	})
	s := start(b, redisx.New(client(b)), Options{URL: r.URL, Secrets: key}) // as the gateway does
	const rate = 1000
	began, sent := time.Now(), 0
	var all sync.WaitGroup
	for b.Loop() { // a second each
		for range rate {
			time.Sleep(time.Until(began.Add(time.Duration(sent) * time.Second / rate)))
			user := strconv.Itoa(sent % 1000)
			sent++
			all.Go(func() {
				now := strconv.FormatInt(time.Now().UnixNano(), 10)
				if err := s.Send(b.Context(), Event{Type: Unacked, UserID: user, Data: map[string]any{"id": now}}); err != nil {
					b.Error(err)
				}
			})
		}
	}
	all.Wait()
	await.True(b, "all events", func() bool { return len(r.list()) >= sent })
	b.ReportMetric(float64(sent)/time.Since(began).Seconds(), "events/s")
	slices.Sort(took)
	b.ReportMetric(took[len(took)/2].Seconds()*1000, "p50-ms")
	b.ReportMetric(took[len(took)*99/100].Seconds()*1000, "p99-ms")
}
