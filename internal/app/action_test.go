package app_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/http/httptest"
	"slices"
	"sync"
	"testing"

	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

const twoActions = `{"actions":[{"id":"yes"},{"id":"no"}]}`

func publishActions(t *testing.T, g *apptest.Gateway) int64 {
	var r struct{ ID int64 }
	g.Backend("POST", "/notify", `{"userId":"u","message":`+twoActions+`}`).Decode(t, &r)
	return r.ID
}

func takeAction(g *apptest.Gateway, id int64, action string) gatewaytest.Answer {
	return g.Do("POST", "/inbox/action", fmt.Sprintf(`{"id":%d,"action":%q}`, id, action), "Authorization: Bearer "+gatewaytest.UserToken("u"))
}

// actionEvents starts a backend. It returns the settings for it, and a function that describes its events
// so far, without repeats.
func actionEvents(t *testing.T, types string) (settings []string, events func() []string) {
	var mu sync.Mutex
	var list []string
	seen := map[string]bool{}
	backend := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		var e struct {
			Type string
			Data struct {
				UserID, Action string
				ID             int64
				IDs            []int64
				Notification   struct{ Action string }
			}
		}
		if err := json.NewDecoder(r.Body).Decode(&e); err != nil || e.Data.UserID != "u" || e.Data.Action != e.Data.Notification.Action {
			t.Errorf("%+v, %v", e, err)
		}
		mu.Lock()
		defer mu.Unlock()
		if id := r.Header.Get("webhook-id"); !seen[id] {
			seen[id], list = true, append(list, fmt.Sprint(e.Type, append(e.Data.IDs, e.Data.ID)[:1], e.Data.Action))
		}
	}))
	t.Cleanup(backend.Close)
	settings = []string{"HERALD_WEBHOOK_URL=" + backend.URL, "HERALD_WEBHOOK_EVENTS=" + types, "HERALD_WEBHOOK_SECRET=whsec_MDEyMzQ1Njc4OWFiY2RlZjAxMjM0NTY3ODlhYmNkZWY="}
	return settings, func() []string {
		mu.Lock()
		defer mu.Unlock()
		return slices.Clone(list)
	}
}

func TestConcurrentActionsAndUpdatesLeaveOneAction_Race(t *testing.T) {
	t.Parallel()
	for name, start := range map[string]func(*testing.T) string{
		"embedded":   func(*testing.T) string { return "" },
		"one server": func(t *testing.T) string { return redistest.StartAlone(t).URL() },
		"cluster":    func(t *testing.T) string { return redistest.StartCluster(t, 3, false).URL() },
	} {
		t.Run(name, func(t *testing.T) {
			settings, events := actionEvents(t, "notification.action,notification.read")
			url := start(t)
			settings = append(settings, "REDIS_URL="+url)
			nodes := []*apptest.Gateway{apptest.Start(t, settings...)}
			if url != "" {
				nodes = append(nodes, apptest.Start(t, settings...))
			}
			var want []string
			for range 4 {
				id := publishActions(t, nodes[0])
				winner := raceForAnAction(t, nodes, id)
				want = append(want, fmt.Sprint("notification.action", []int64{id}, winner), fmt.Sprint("notification.read", []int64{id}))
			}
			// A user's events come in order, so a surplus one would come before the last.
			last := publishActions(t, nodes[0])
			takeAction(nodes[0], last, "no")
			want = append(want, fmt.Sprint("notification.action", []int64{last}, "no"), fmt.Sprint("notification.read", []int64{last}))
			await.True(t, "the last event", func() bool { return slices.Contains(events(), want[len(want)-1]) })
			if got := events(); !slices.Equal(got, want) {
				t.Errorf("events %q, want %q", got, want)
			}
		})
	}
}

// raceForAnAction sends both actions and some updates at once, and returns the action that has won.
func raceForAnAction(t *testing.T, nodes []*apptest.Gateway, id int64) string {
	const updates = 3
	path, actions := fmt.Sprint("/users/u/notifications/", id), []string{"yes", "no", "no", "yes", "yes", "no"}
	answers := make([]gatewaytest.Answer, len(actions))
	var all sync.WaitGroup
	for i, action := range actions {
		all.Go(func() { answers[i] = takeAction(nodes[i%len(nodes)], id, action) })
	}
	for i := range updates {
		all.Go(func() { nodes[i%len(nodes)].Backend("PATCH", path, `{"message":`+twoActions+`}`) })
	}
	all.Wait()
	var stored struct {
		Action string
		Rev    int
		Read   bool
	}
	if nodes[0].Backend("GET", path, "").Decode(t, &stored); stored.Rev != 2+updates || !stored.Read {
		t.Errorf("stored %+v, want it read, with one revision for the action", stored)
	}
	for i, a := range answers {
		var got struct{ Action string }
		a.Decode(t, &got)
		if want := map[bool]int{true: 200, false: 409}[actions[i] == stored.Action]; a.Status != want || got.Action != stored.Action {
			t.Errorf("%s, where %s has won: %d %s", actions[i], stored.Action, a.Status, a.Body)
		}
	}
	return stored.Action
}

func TestEachEventOfAnActionIsOptional(t *testing.T) {
	t.Parallel()
	for kind, action := range map[string]string{"notification.action": "yes", "notification.read": ""} {
		settings, events := actionEvents(t, kind)
		g := apptest.Start(t, settings...)
		var want []string
		for range 2 {
			id := publishActions(t, g)
			takeAction(g, id, "yes")
			want = append(want, fmt.Sprint(kind, []int64{id}, action))
		}
		await.True(t, "the second "+kind, func() bool { return slices.Contains(events(), want[1]) })
		if got := events(); !slices.Equal(got, want) {
			t.Errorf("events %q, want %q", got, want)
		}
	}
}

func TestAFullRedisTakesNoPartOfAnAction(t *testing.T) {
	t.Parallel()
	r := redistest.StartAlone(t, "--maxmemory-policy", "noeviction")
	g := apptest.Start(t, "REDIS_URL="+r.URL())
	id := publishActions(t, g)
	limit := func(bytes string) {
		if err := r.Client().ConfigSet(t.Context(), "maxmemory", bytes).Err(); err != nil {
			t.Fatal(err)
		}
	}
	limit("1")
	if a := takeAction(g, id, "yes"); a.Status != http.StatusServiceUnavailable {
		t.Errorf("while Redis is full: %d %s", a.Status, a.Body)
	}
	limit("0")
	var counts struct{ Unread int }
	g.Backend("GET", "/users/u/inbox/counts", "").Decode(t, &counts)
	if a := takeAction(g, id, "no"); a.Status != http.StatusOK || counts.Unread != 1 {
		t.Errorf("afterwards, with %d unread: %d %s", counts.Unread, a.Status, a.Body)
	}
}

func TestAnActionWaitsForReplicas(t *testing.T) {
	t.Parallel()
	primary, replicas := redistest.StartReplicated(t, 1)
	plain := apptest.Start(t, "REDIS_URL="+primary.URL(), "HERALD_WAIT_REPLICAS=0")
	waiting := apptest.Start(t, "REDIS_URL="+primary.URL(), "HERALD_WAIT_REPLICAS=1")
	id := publishActions(t, plain)
	replicas[0].Stop()
	for _, action := range []string{"yes", "yes", "no"} { // the first, a repeat and a conflict
		var got struct{ Error string }
		if takeAction(waiting, id, action).Decode(t, &got); got.Error != "unconfirmed" {
			t.Errorf("%s without a replica: %q", action, got.Error)
		}
	}
	replicas[0].Continue()
	await.True(t, "a confirmed repeat", func() bool { return takeAction(waiting, id, "yes").Status == http.StatusOK })
}
