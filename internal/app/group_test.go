package app_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"sync"
	"testing"

	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

type groupedItem struct {
	ID        int64
	Workspace string
	Message   int
	Group     struct{ Count, ActorCount int }
}

func TestConcurrentEventsThroughThreeNodesMakeOneItem_Race(t *testing.T) {
	t.Parallel()
	redis := "REDIS_URL=redis://" + redistest.Start(t).Addr
	nodes := []*apptest.Gateway{apptest.Start(t, redis), apptest.Start(t, redis), apptest.Start(t, redis)}
	var publishers sync.WaitGroup
	for p := range 50 {
		publishers.Go(func() {
			for i := 20 * p; i < 20*p+20; i++ {
				body := fmt.Sprintf(`{"userId":"u","message":%d,"group":{"key":"post:9","actor":{"id":%d}}}`, i, i%700)
				if a := nodes[i%3].Backend("POST", "/notify", body); a.Status != http.StatusOK {
					t.Errorf("%d %s", a.Status, a.Body)
				}
			}
		})
	}
	publishers.Wait()
	var inbox struct {
		Items  []groupedItem
		Unread int
	}
	nodes[0].Backend("GET", "/users/u/inbox", "").Decode(t, &inbox)
	if len(inbox.Items) != 1 || inbox.Unread != 1 || inbox.Items[0].Group.Count != 1000 || inbox.Items[0].Group.ActorCount != 700 {
		t.Errorf("%+v", inbox)
	}
}

func TestABusyGroupCannotPostponeItsFallback(t *testing.T) {
	t.Parallel()
	told := make(chan groupedItem, 1000)
	backend := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var event struct {
			Data struct {
				ID           int64
				Notification groupedItem
			}
		}
		if err := json.NewDecoder(r.Body).Decode(&event); err != nil || event.Data.ID != event.Data.Notification.ID {
			t.Errorf("%+v, %v", event, err)
		}
		told <- event.Data.Notification
	}))
	t.Cleanup(backend.Close)
	g := apptest.Start(t, "REDIS_URL=redis://"+redistest.Start(t).Addr,
		"HERALD_WEBHOOK_URL="+backend.URL, "HERALD_WEBHOOK_SECRET=whsec_MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY=")
	events := 0
	publish := func() {
		events++
		body := fmt.Sprintf(`{"userId":"u","workspace":"acme","message":%d,"group":{"key":"k"},"fallback":{"after":1,"via":["webhook"]}}`, events)
		if a := g.Backend("POST", "/notify", body); a.Status != http.StatusOK {
			t.Fatalf("%d %s", a.Status, a.Body)
		}
	}
	await.True(t, "a fallback while events keep coming", func() bool { publish(); return len(told) > 0 })
	covered := 0
	await.True(t, "a fallback that covers the last event", func() bool {
		for len(told) > 0 {
			item := <-told
			if item.Group.Count <= covered || item.Group.Count != item.Message || item.Workspace != "acme" {
				t.Errorf("%+v after a count of %d", item, covered)
			}
			covered = item.Group.Count
		}
		return covered == events
	})
}
