package e2e

import (
	"cmp"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/pushtest"
)

// receipt is who has a notification.
type receipt struct {
	Acknowledged bool
	Devices      []deviceReceipt
	Push         []struct {
		Subscription, Host, Outcome string
		Status                      int
		At                          int64
	}
	Webhook *struct {
		Outcome string
		Status  int
		At      int64
	}
}

type deviceReceipt struct {
	Device                            string
	Written, Acknowledged, Read       bool
	WrittenAt, AcknowledgedAt, ReadAt int64
}

func receiptOf(t *testing.T, g *gatewaytest.Gateway, user string, id int64) (r receipt) {
	t.Helper()
	g.Backend("GET", fmt.Sprint("/users/", user, "/notifications/", id), "").Decode(t, &r)
	return r
}

// TestAReceiptTellsWhatBecameOfANotification, for each device and browser of the user, and the backend.
func TestAReceiptTellsWhatBecameOfANotification(t *testing.T) {
	t.Parallel()
	backend := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusNoContent) }))
	t.Cleanup(backend.Close)
	g, _ := node(t, "HERALD_PUSH_HOSTS=127.0.0.1", "HERALD_WEBHOOK_URL="+backend.URL, "HERALD_WEBHOOK_SECRET="+webhookSecret)
	phone, laptop := g.CreateSession("alice"), g.CreateSession("alice")
	onPhone, onLaptop := connectWith(t, g, phone), connectWith(t, g, laptop)
	service := pushtest.Start(t)
	for _, status := range []int{0, http.StatusRequestEntityTooLarge, http.StatusGone, http.StatusServiceUnavailable} {
		browser := service.Subscribe()
		if status != 0 {
			browser.Answer(func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(status) })
		}
		if a := g.Do("POST", "/push/subscriptions", browser.Subscription, phone.Cookie(), g.Origin()); a.Status != http.StatusNoContent {
			t.Fatalf("%d %s", a.Status, a.Body)
		}
	}

	id := g.PublishBody(`{"userId":"alice","message":1,"fallback":{"after":"1s","unless":"read"}}`).ID
	onPhone.expect(t, "notification")
	onLaptop.expect(t, "notification")
	if err := onPhone.text(fmt.Sprintf(`{"type":"ack","upTo":%d}`, id)); err != nil {
		t.Fatal(err)
	}
	var r receipt
	eventually(t, "the fallback to be sent", func() bool {
		r = receiptOf(t, g, "alice", id)
		return len(r.Push) == 4 && r.Webhook != nil && r.Webhook.Outcome == "sent" && r.Acknowledged
	})
	if r.Webhook.Status != http.StatusNoContent || r.Webhook.At < id {
		t.Errorf("the webhook: %+v", r.Webhook)
	}
	var outcomes []string
	for _, p := range r.Push {
		if p.Host != "127.0.0.1" || p.Subscription == "" || p.At < id {
			t.Errorf("a push message: %+v", p)
		}
		outcomes = append(outcomes, fmt.Sprint(p.Outcome, " ", p.Status))
	}
	slices.Sort(outcomes)
	if want := []string{"expired 410", "refused 413", "sent 201", "waiting 503"}; !slices.Equal(outcomes, want) {
		t.Errorf("push messages: %q, want %q", outcomes, want)
	}
	if err := onLaptop.text(fmt.Sprintf(`{"type":"read","upTo":%d}`, id)); err != nil {
		t.Fatal(err)
	}
	onPhone.expect(t, "read")
	r = receiptOf(t, g, "alice", id)
	slices.SortFunc(r.Devices, func(a, b deviceReceipt) int { return cmp.Compare(a.ReadAt, b.ReadAt) })
	if len(r.Devices) != 2 {
		t.Fatalf("devices: %+v", r.Devices)
	}
	if d := r.Devices[0]; d.Device != phone.Handle || !d.Written || d.WrittenAt < id || !d.Acknowledged || d.AcknowledgedAt < id || d.Read || d.ReadAt != 0 {
		t.Errorf("the phone: %+v", d)
	}
	if d := r.Devices[1]; d.Device != laptop.Handle || !d.Written || d.WrittenAt < id || d.Acknowledged || d.AcknowledgedAt != 0 || !d.Read || d.ReadAt < id {
		t.Errorf("the laptop: %+v", d)
	}
}

// TestAReceiptOfARequestWithAToken names no device: its reader may be any client with a token. What was
// written to a connection is known when that has closed.
func TestAReceiptOfARequestWithAToken(t *testing.T) {
	t.Parallel()
	g, _ := node(t)
	phone := g.CreateSession("alice")
	s := connectWith(t, g, phone)
	id := g.Publish("alice", `1`).ID
	s.expect(t, "notification")
	_ = s.conn.Close()
	eventually(t, "the connection to be gone", func() bool { return g.Metric("herald_connections") == 0 })
	eventually(t, "its record, which follows", func() bool { return len(receiptOf(t, g, "alice", id).Devices) > 0 })
	act(t, g, "alice", "/inbox/state", fmt.Sprintf(`{"ids":[%d],"read":true}`, id))
	shown := g.Backend("GET", fmt.Sprint("/users/alice/notifications/", id), "").Body
	for _, want := range []string{
		`{"device":"` + phone.Handle + `","written":true,"writtenAt":`, `{"device":"token","written":false,"acknowledged":false,"read":true,"readAt":`,
	} {
		if !strings.Contains(shown, want) {
			t.Errorf("%s\nlacks %s", shown, want)
		}
	}
}
