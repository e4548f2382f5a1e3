package app_test

import (
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
)

// smallBackend is a webhook receiver that responds with 413 to a body over its limit.
type smallBackend struct {
	itemsBackend
	limit int

	mu       sync.Mutex
	requests int
	accepted map[string][]byte // bodies by webhook-id
}

func startSmallBackend(t *testing.T, limit int, events string) *smallBackend {
	b := &smallBackend{limit: limit, accepted: map[string][]byte{}}
	server := httptest.NewServer(b)
	t.Cleanup(server.Close)

	const secret = "HERALD_WEBHOOK_SECRET=whsec_MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY="
	b.itemsBackend = itemsBackend{t, apptest.Start(t, "HERALD_WEBHOOK_URL="+server.URL, "HERALD_WEBHOOK_EVENTS="+events, secret)}

	return b
}

func (b *smallBackend) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	body, _ := io.ReadAll(r.Body)

	b.mu.Lock()
	defer b.mu.Unlock()

	b.requests++
	if len(body) > b.limit {
		w.WriteHeader(http.StatusRequestEntityTooLarge)
		return
	}

	b.accepted[r.Header.Get("webhook-id")] = body
}

// received returns the sorted IDs of the notifications that the accepted events list, and the number of "things".
func (b *smallBackend) received() (ids []string, things int) {
	b.mu.Lock()
	defer b.mu.Unlock()

	for _, body := range b.accepted {
		var event struct {
			Data struct {
				ID     json.Number
				IDs    []json.Number
				Things []any
				Digest *struct{ Notifications []struct{ ID json.Number } }
			}
		}
		_ = json.Unmarshal(body, &event) // the caller misses the IDs of a malformed event

		listed := event.Data.IDs
		if event.Data.Digest != nil {
			for _, n := range event.Data.Digest.Notifications {
				listed = append(listed, n.ID)
			}
		} else if event.Data.ID != "" {
			listed = append(listed, event.Data.ID)
		}

		things += len(event.Data.Things)
		for _, id := range listed {
			ids = append(ids, id.String())
		}
	}

	slices.Sort(ids)

	return ids, things
}

func (b *smallBackend) awaitReceived(want []string) {
	b.Helper()
	await.True(b.T, fmt.Sprint("the webhooks for ", want), func() bool {
		got, _ := b.received()
		return slices.Equal(got, want)
	})
}

func (b *smallBackend) awaitOutcome(id, outcome string) {
	b.Helper()
	await.True(b.T, id+" to be "+outcome, func() bool {
		return strings.Contains(b.Backend("GET", "/users/u/notifications/"+id, "").Body, `"outcome":"`+outcome+`"`)
	})
}

func (b *smallBackend) awaitFailure(id string) {
	b.Helper()
	b.awaitOutcome(id, "refused")
	await.True(b.T, "the failure of "+id, func() bool { return strings.Contains(b.Backend("GET", "/failures", "").Body, id) })
}

func (b *smallBackend) publishOfSize(size int, digest string) string {
	return b.publish(fmt.Sprintf(`"message":%q,"fallback":{"after":1,"via":["webhook"]%s}`, strings.Repeat("x", size), digest))
}

func TestWebhookThatIsTooLargeFailsAtOnce(t *testing.T) {
	t.Parallel()
	b := startSmallBackend(t, 10_000, "notification.unacked")

	large := b.publishOfSize(20_000, "")
	small := b.publishOfSize(10, "")

	b.awaitReceived([]string{small})
	b.awaitFailure(large)
	b.want(200, "413", "GET", "/failures", "")
	b.want(200, `"webhook":{"status":"ok"`, "GET", "/health", "")
	b.want(200, "Raise your backend's limit", "GET", "/users/u/timeline", "")

	b.mu.Lock()
	defer b.mu.Unlock()

	if b.requests != 2 {
		t.Errorf("%d requests, want one for each event", b.requests)
	}
}

func TestDigestThatIsTooLargeArrivesInParts(t *testing.T) {
	t.Parallel()
	const limit = 10_000

	for name, sizes := range map[string][]int{
		"all fit alone":    {3000, 3000, 10, 8000, 3000},
		"one is too large": {3000, 20_000, 8000, 10},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			b := startSmallBackend(t, limit, "notification.unacked")

			var fitting, large []string
			for _, size := range sizes {
				id := b.publishOfSize(size, `,"digest":3`)
				if size < limit {
					fitting = append(fitting, id)
				} else {
					large = append(large, id)
				}
			}

			b.awaitReceived(fitting)
			for _, id := range fitting {
				b.awaitOutcome(id, "sent")
			}
			for _, id := range large {
				b.awaitFailure(id)
			}
		})
	}
}

// A digest lists only one of these notifications. Its event has that one twice, so only the notification alone fits.
func TestNotificationsThatAnOversizedDigestOnlyCountedAreListedAsFailed(t *testing.T) {
	t.Parallel()
	b := startSmallBackend(t, 100_000, "notification.unacked")

	ids := []string{b.publishOfSize(60_000, `,"digest":3`), b.publishOfSize(60_000, `,"digest":3`)}

	await.True(t, "each notification to arrive or to be listed", func() bool {
		got, _ := b.received()
		failures := b.Backend("GET", "/failures", "").Body

		return len(got) > 0 && !slices.ContainsFunc(ids, func(id string) bool {
			return slices.Contains(got, id) == strings.Contains(failures, id)
		})
	})
}

func TestReadEventThatIsTooLargeArrivesInParts(t *testing.T) {
	t.Parallel()
	b := startSmallBackend(t, 600, "notification.read")

	var ids []string
	for range 9 {
		ids = append(ids, b.publish(`"message":1,"about":"`+strings.Repeat("x", 100)+`"`))
	}
	b.want(200, "", "POST", "/users/u/inbox/state", `{"read":true,"ids":[`+strings.Join(ids, ",")+`]}`)

	b.awaitReceived(ids)
	if _, things := b.received(); things != len(ids) {
		t.Errorf("%d things, want one for each ID", things)
	}
}
