package e2e

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// The gateway that took the notifications is gone before their window closes.
func TestADigestCollectsScheduledBroadcastAndRuledNotifications(t *testing.T) {
	t.Parallel()
	var mu sync.Mutex
	events := map[string]string{} // by message: the webhook-id that has listed it
	backend := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var event struct {
			Data struct {
				Digest struct{ Notifications []struct{ Message string } }
			}
		}
		err, id := json.NewDecoder(r.Body).Decode(&event), r.Header.Get("webhook-id")
		if err != nil || len(event.Data.Digest.Notifications) == 0 {
			t.Errorf("%s is no digest: %v", id, err)
		}
		mu.Lock()
		defer mu.Unlock()
		for _, n := range event.Data.Digest.Notifications {
			if earlier, ok := events[n.Message]; ok && earlier != id {
				t.Errorf("%q is in %s and in %s", n.Message, earlier, id)
			}
			events[n.Message] = id
		}
	}))
	t.Cleanup(backend.Close)
	settings := gatewaytest.Settings(redistest.Start(t).URL(), patientWithRedis, "HERALD_WEBHOOK_URL="+backend.URL,
		"HERALD_WEBHOOK_SECRET="+webhookSecret, "HERALD_FALLBACK=order.*=1s:read:webhook:3s")
	a, b := gatewaytest.Start(t, settings...), gatewaytest.Start(t, settings...)
	const fallback = `"fallback":{"after":1,"via":["webhook"],"digest":"3s"}}`
	for _, request := range [][2]string{
		{"/topics/team/members", `{"add":["alice"]}`},
		{"/notify", `{"topics":["team"],"message":"broadcast",` + fallback},
		{"/notify", `{"userId":"alice","message":"scheduled","delay":1,` + fallback},
	} {
		if answer := b.Backend("POST", request[0], request[1]); answer.Status >= 300 {
			t.Fatalf("%s: %d %s", request[1], answer.Status, answer.Body)
		}
	}
	id := a.PublishBody(`{"userId":"alice","kind":"order.new","message":"ruled"}`).ID
	a.Kill()
	eventually(t, "all to be listed", func() bool {
		mu.Lock()
		defer mu.Unlock()
		return !slices.Contains([]string{events["broadcast"], events["scheduled"], events["ruled"]}, "")
	})
	eventually(t, "the receipt", func() bool {
		return strings.Contains(b.Backend("GET", fmt.Sprint("/users/alice/notifications/", id), "").Body, `"outcome":"sent"`)
	})
}
