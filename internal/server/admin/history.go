package admin

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"herald/internal/base/wakeup"
)

// The history covers the five minutes of the dashboard's charts.
const (
	sampleEvery = 5 * time.Second
	samplesKept = int(5*time.Minute/sampleEvery) + 1
)

// sample is the part of a snapshot that the dashboard draws. Its JSON has the same names, so the page
// treats both alike.
type sample struct {
	At          time.Time            `json:"at"`
	Connections int                  `json:"connections"`
	Users       int                  `json:"users"`
	Published   uint64               `json:"published"`
	Rejected    uint64               `json:"rejected"`
	Delivered   uint64               `json:"delivered"`
	Received    uint64               `json:"received"`
	Repairs     uint64               `json:"repairs"`
	Repaired    uint64               `json:"repaired"`
	Gaps        uint64               `json:"gaps"`
	MemoryBytes uint64               `json:"memoryBytes"`
	Limiters    map[string]decisions `json:"limiters"`

	Redis struct {
		Up     bool `json:"up"`
		Report struct {
			RoundTrip time.Duration `json:"roundTripNanoseconds"`
			Info      *infoSample   `json:"info,omitempty"`
		} `json:"report"`
	} `json:"redis"`
}

type infoSample struct {
	UsedMemory int64 `json:"usedMemoryBytes"`
	Clients    int64 `json:"connectedClients"`
	Keys       int64 `json:"keys"`
}

// sample makes no call to Redis: it takes the report that the node's periodic check has left.
func (a *Admin) sample() sample {
	hub := a.Hub.Stats()
	s := sample{
		At: time.Now(), Delivered: hub.Delivered, Received: a.Broker.Bus().SubscriptionStats().ForUsers,
		Published: a.Broker.Published(), Rejected: a.Server.Counters().Rejected,
		Repairs: hub.Repairs, Repaired: hub.Repaired, Gaps: hub.Gaps, MemoryBytes: goMemory(), Limiters: a.decisions(),
	}
	s.Connections, s.Users = a.Hub.Count()
	if st := a.Redis.Status(); redisUp(st) {
		s.Redis.Up, s.Redis.Report.RoundTrip = true, st.Report.RoundTrip
		if info := st.Report.Info; info != nil {
			s.Redis.Report.Info = &infoSample{info.UsedMemory, info.Clients, info.Keys}
		}
	}
	return s
}

// history holds a node's recent samples. The zero value works.
type history struct {
	recording atomic.Bool // one recorder serves all listeners

	mu      sync.Mutex
	samples []sample // guarded by mu; oldest first
}

// record takes a sample at once and then every sampleEvery, until ctx ends.
func (h *history) record(ctx context.Context, take func() sample) {
	wakeup.Every(ctx, sampleEvery, func() {
		h.add(take())
	})
}

func (h *history) add(s sample) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if len(h.samples) == samplesKept {
		h.samples = slices.Delete(h.samples, 0, 1)
	}
	h.samples = append(h.samples, s)
}

func (h *history) recent() []sample {
	h.mu.Lock()
	defer h.mu.Unlock()
	return slices.Clone(h.samples)
}
