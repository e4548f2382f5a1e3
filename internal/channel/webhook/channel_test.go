package webhook

import (
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"herald/internal/delivery"
	"herald/internal/delivery/outbox"
	"herald/internal/testing/channeltest"
)

// backend is one endpoint that acts as a receiver for each user.
type backend struct {
	mu      sync.Mutex
	results map[string]delivery.Result        // guarded by mu: by user
	got     map[string][]channeltest.Received // guarded by mu: by user
}

func (b *backend) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)
	_, rest, _ := strings.Cut(string(body), `"userId":"`)
	user, _, _ := strings.Cut(rest, `"`)
	b.mu.Lock()
	defer b.mu.Unlock()
	if result := b.results[user]; result != delivery.Sent {
		w.Header().Set("Retry-After", strconv.Itoa(int(channeltest.RetryAfter.Seconds())))
		w.WriteHeader(map[delivery.Result]int{delivery.Gone: 410, delivery.Refused: 400, delivery.Retry: 429}[result])
		return
	}
	b.got[user] = append(b.got[user], channeltest.Received{Key: r.Header.Get("webhook-id"), Body: string(body)})
}

func (b *backend) receiver(userID string) channeltest.Receiver {
	return channeltest.Receiver{
		Got: func() []channeltest.Received {
			b.mu.Lock()
			defer b.mu.Unlock()
			return slices.Clone(b.got[userID])
		},
		Respond: func(r delivery.Result) {
			b.mu.Lock()
			defer b.mu.Unlock()
			b.results[userID] = r
		},
	}
}

func TestChannel(t *testing.T) {
	t.Parallel()
	channeltest.Run(t, func(t *testing.T) channeltest.Rig {
		b := &backend{results: map[string]delivery.Result{}, got: map[string][]channeltest.Received{}}
		server := httptest.NewServer(b)
		t.Cleanup(server.Close)
		rdb := client(t)
		s := start(t, rdb, Options{URL: server.URL, Secrets: secrets(t, "k")})
		return channeltest.Rig{Channel: s.Channel(func(string) string { return "" }), Add: b.receiver, Break: func() { _ = rdb.Close() }}
	})
}

func TestTheChannelStoresNothingForAnErasedUser(t *testing.T) {
	t.Parallel()
	rdb := client(t)
	s := New(rdb, Options{Outbox: outbox.Options{Budget: patience}})
	channel := s.Channel(func(userID string) string { return "state:" + userID })
	rdb.Set(t.Context(), "state:alice", 1, 0)
	for _, user := range []string{"alice", "erased"} {
		if _, err := channel.Send(t.Context(), delivery.Message{UserID: user, ID: 7, Frame: `{"id":7}`}); err != nil {
			t.Fatal(err)
		}
	}
	const id, data = "0 msg_unacked_2bd806c97f0e00af1a1fc332_7\n", `"data":{"id":7,"notification":{"id":7},"userId":"alice"}}`
	items := rdb.HVals(t.Context(), s.outbox.ItemsKey("alice")).Val()
	if len(items) != 1 || !strings.HasPrefix(items[0], id) || !strings.HasSuffix(items[0], data) || s.Stats().Added != 1 {
		t.Errorf("stored %q, %+v", items, s.Stats())
	}
}
