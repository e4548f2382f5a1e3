package app_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"herald/internal/channel/push"
	"herald/internal/testing/apptest"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/pushtest"
	"herald/internal/testing/redistest"
)

const pushReadOrigin = "https://app.example.com"

// subscribedBrowser is a browser of ana, who has two unread notifications.
type subscribedBrowser struct {
	*pushtest.Browser
	t       *testing.T
	g       *apptest.Gateway
	service *pushtest.Service
	session gatewaytest.Session
	ids     [2]int64
}

func newSubscribedBrowser(t *testing.T, settings ...string) *subscribedBrowser {
	t.Helper()

	g := apptest.Start(t, append(settings, "HERALD_PUSH_HOSTS=127.0.0.1", "HERALD_ALLOWED_ORIGINS="+pushReadOrigin)...)
	service := pushtest.Start(t)
	b := &subscribedBrowser{Browser: service.Subscribe(), t: t, g: g, service: service}

	g.Backend("POST", "/sessions", `{"userId":"ana"}`).Decode(t, &b.session)
	expectAnswer(t, g.Do("POST", "/push/subscriptions", b.Subscription, b.session.Cookie(), "Origin: "+pushReadOrigin), 204, "")

	for i := range b.ids {
		var receipt struct{ ID int64 }
		g.Backend("POST", "/notify", `{"userId":"ana","workspace":"acme","message":"Hello"}`).Decode(t, &receipt)
		b.ids[i] = receipt.ID
	}

	return b
}

func (b *subscribedBrowser) read(userID, subscription string, id any) gatewaytest.Answer {
	body := fmt.Sprintf(`{"userId":%q,"subscription":%s,"id":%v}`, userID, subscription, id)

	return b.g.Do("POST", "/push/read", body, "Origin: "+pushReadOrigin)
}

func (b *subscribedBrowser) expectUnread(n int) {
	b.t.Helper()
	expectAnswer(b.t, b.g.Backend("GET", "/users/ana/inbox", ""), 200, fmt.Sprintf(`"unread":%d,`, n))
}

func TestASubscriptionsSecretMarksOneNotificationAsRead(t *testing.T) {
	t.Parallel()
	b := newSubscribedBrowser(t)

	preflight := b.g.Do("OPTIONS", "/push/read", "", "Origin: "+pushReadOrigin, "Access-Control-Request-Method: POST")
	if preflight.Header.Get("Access-Control-Allow-Origin") != pushReadOrigin {
		t.Errorf("the preflight got %d %v", preflight.Status, preflight.Header)
	}

	// The response does not reveal whether the notification exists, or was read.
	for _, id := range []int64{b.ids[1], b.ids[1], b.ids[1] + 1000} {
		response := b.read("ana", b.Subscription, id)
		if response.Status != 204 || response.Body != "" || response.Header.Get("Access-Control-Allow-Origin") != pushReadOrigin {
			t.Errorf("%d %q %v", response.Status, response.Body, response.Header)
		}

		b.expectUnread(1)
	}

	receipt := b.g.Backend("GET", fmt.Sprint("/users/ana/notifications/", b.ids[1]), "")
	expectAnswer(t, receipt, 200, b.session.Handle)
}

func TestPushReadRejectsBadInputAndWrongSecrets(t *testing.T) {
	t.Parallel()
	b := newSubscribedBrowser(t)
	id := b.ids[0]

	other := b.service.Subscribe()
	wrongSecret := strings.Replace(other.Subscription, other.Endpoint, b.Endpoint, 1)
	wrongEndpoint := strings.Replace(b.Subscription, b.Endpoint, other.Endpoint, 1)

	expectAnswer(t, b.read("ana", wrongSecret, id), 404, "active push subscriptions")
	expectAnswer(t, b.read("ana", wrongEndpoint, id), 404, "active push subscriptions")
	expectAnswer(t, b.read("bob", b.Subscription, id), 404, "active push subscriptions")
	expectAnswer(t, b.read("", b.Subscription, id), 400, "userId ")
	expectAnswer(t, b.read("ana", "{}", id), 400, "subscription is invalid")
	expectAnswer(t, b.g.Do("POST", "/push/read", "[]"), 400, "must be a JSON object")

	for _, bad := range []string{"null", "0", "-1", "1.5", fmt.Sprintf("[%d]", id)} {
		expectAnswer(t, b.read("ana", b.Subscription, bad), 400, "id must be")
	}

	b.expectUnread(2)
}

func TestASuspendedSubscriptionMarksNothing(t *testing.T) {
	t.Parallel()

	server := redistest.Start(t)
	b := newSubscribedBrowser(t, "REDIS_URL="+server.URL())

	rdb := server.Client()
	t.Cleanup(func() { _ = rdb.Close() })

	err := push.New(rdb, nil, push.Options{Budget: time.Minute}).Suspend(t.Context(), "ana", b.session.Handle)
	if err != nil {
		t.Fatal(err)
	}

	expectAnswer(t, b.read("ana", b.Subscription, b.ids[0]), 404, "active push subscriptions")
	b.expectUnread(2)
}

func TestPushReadCountsTowardTheUsersRequestLimit(t *testing.T) {
	t.Parallel()
	b := newSubscribedBrowser(t, "HERALD_USER_REQUEST_LIMIT=2/1h") // subscribing was the first request

	expectAnswer(t, b.read("ana", b.service.Subscribe().Subscription, b.ids[0]), 404, "not_found") // a stranger uses none of it
	expectAnswer(t, b.read("ana", b.Subscription, b.ids[0]), 204, "")
	expectAnswer(t, b.read("ana", b.Subscription, b.ids[1]), 429, "HERALD_USER_REQUEST_LIMIT")
	b.expectUnread(1)
}
