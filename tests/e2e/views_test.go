package e2e

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"herald/internal/notify"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/inboxmodel"
)

// TestModelInboxAndPageAgree combines batches, collapse keys, quiet hours, schedules, ttls, fallbacks,
// retries, marks, updates, recalls, a full log and erasure at random. After each round the model,
// GET /inbox and a page that was open all the time must show the same.
func TestModelInboxAndPageAgree(t *testing.T) {
	t.Parallel()
	const length = 8 // less than a page of the list, and often reached
	v := &views{t: t, rng: rand.New(rand.NewPCG(1, 2)), model: inboxmodel.Inbox{Limit: length}, wanted: map[notify.ID]bool{}, wasRead: map[notify.ID]bool{}}
	hooks := httptest.NewServer(http.HandlerFunc(v.hook))
	t.Cleanup(hooks.Close)
	site, app := newApp(t), startBackend(t)
	app.wants("alice", quietFrom(-time.Hour))
	v.g, _ = node(t, app.settings("HERALD_ALLOWED_ORIGINS="+site.URL, fmt.Sprint("HERALD_LOG_LENGTH=", length),
		"HERALD_WEBHOOK_URL="+hooks.URL, "HERALD_WEBHOOK_SECRET="+webhookSecret)...)
	site.gateway.set(v.g.URL)
	v.page = site.launch(site.command("Chromium", "/inbox.html"))
	v.page.await("the connection", pageClient+`?.state === "open"`)
	v.page.run(part("bell") + `[0].click()`)
	for round := range 9 {
		for range 12 {
			v.step()
		}
		// An urgent one brings what quiet hours have held back.
		v.publish([]viewDraft{{UserID: "alice", Message: v.text(), Urgency: "high", TTL: round % 2}})
		v.compare()
		if round%4 == 3 {
			v.call("DELETE", "/users/alice", nil)
			v.model = inboxmodel.Inbox{Limit: length}
			v.page.await("the end of the connection", pageClient+`.state === "closed"`)
			v.compare()
			v.page.run(pageClient + `.reconnect()`)
			v.page.await("a new connection", pageClient+`.state === "open"`)
		}
	}
	v.told.Range(func(id, _ any) bool {
		if !v.wanted[id.(notify.ID)] {
			t.Errorf("a fallback for %d, which had none or was replaced in its own batch", id)
		}
		return true
	})
}

const pageClient = theInbox + `?.herald`

type views struct {
	t     *testing.T
	rng   *rand.Rand
	g     *gatewaytest.Gateway
	page  *window
	model inboxmodel.Inbox

	texts   int
	batches [][]viewDraft      // the index is the idempotency key
	wanted  map[notify.ID]bool // has a fallback
	wasRead map[notify.ID]bool // or archived, at some time: perhaps when its fallback was due
	told    sync.Map           // notification's id → webhook-id
}

type viewDraft struct {
	UserID      string          `json:"userId"`
	Message     string          `json:"message"`
	Urgency     string          `json:"urgency"`
	CollapseKey string          `json:"collapseKey,omitempty"`
	TTL         int             `json:"ttl,omitempty"`
	DeliverAt   time.Time       `json:"deliverAt,omitzero"`
	Fallback    json.RawMessage `json:"fallback,omitempty"`
}

func (v *views) hook(_ http.ResponseWriter, r *http.Request) {
	var event struct{ Data struct{ ID notify.ID } }
	if json.NewDecoder(r.Body).Decode(&event) != nil {
		return // the gateway was stopped
	}
	if first, _ := v.told.LoadOrStore(event.Data.ID, r.Header.Get("webhook-id")); first != r.Header.Get("webhook-id") {
		v.t.Errorf("two fallbacks for %d", event.Data.ID)
	}
}

func (v *views) text() string {
	v.texts++
	return fmt.Sprint("m", v.texts)
}

// call sends a request as the backend, or as alice if the path is one of hers.
func (v *views) call(method, path string, body any, header ...string) gatewaytest.Answer {
	v.t.Helper()
	var text []byte
	if body != nil {
		text, _ = json.Marshal(body)
	}
	who := gatewaytest.BearerKey
	if strings.HasPrefix(path, "/inbox") {
		who = bearer("alice")
	}
	a := v.g.Do(method, path, string(text), append(header, who)...)
	if a.Status != http.StatusOK {
		v.t.Fatalf("%s %s %s: %d %s", method, path, text, a.Status, a.Body)
	}
	return a
}

func (v *views) step() {
	var e *inboxmodel.Entry
	if n := len(v.model.Entries); n > 0 {
		e = v.model.Find(v.model.Entries[v.rng.IntN(n)].ID, time.Now())
	}
	switch choice := v.rng.IntN(12); {
	case e == nil || choice < 3:
		v.publish(v.someDrafts())
	case choice == 3:
		v.send(v.rng.IntN(len(v.batches))) // a retry, perhaps from before an erasure
	case choice == 4:
		v.call("DELETE", fmt.Sprint("/users/alice/notifications/", e.ID), nil)
		v.model.Recall(e.ID)
	case choice == 5:
		e.Text = v.text()
		v.call("PATCH", fmt.Sprint("/users/alice/notifications/", e.ID), map[string]any{"message": e.Text})
	case choice == 6:
		v.call("POST", "/inbox/read", map[string]any{"upTo": e.ID})
		v.model.MarkRead(e.ID)
	default:
		r := notify.MarkRequest{IDs: []notify.ID{e.ID}, Read: new(v.rng.IntN(2) == 0), Archived: new(v.rng.IntN(3) == 0)}
		v.call("POST", "/inbox/state", map[string]any{"ids": r.IDs, "read": r.Read, "archived": r.Archived})
		v.model.Mark(r, time.Now())
	}
	for _, e := range v.model.Entries {
		v.wasRead[e.ID] = v.wasRead[e.ID] || e.Read || e.Archived
	}
}

// someDrafts returns a batch, of which only the last may be scheduled.
func (v *views) someDrafts() []viewDraft {
	batch := make([]viewDraft, 1+v.rng.IntN(4))
	for i := range batch {
		batch[i] = viewDraft{
			UserID: "alice", Message: v.text(),
			Urgency: []string{"high", "normal"}[v.rng.IntN(2)], CollapseKey: []string{"", "", "a", "b"}[v.rng.IntN(4)],
		}
		if v.rng.IntN(3) == 0 {
			batch[i].Fallback = []byte(`{"after":"1s","unless":"read","via":["webhook"]}`)
		}
	}
	if v.rng.IntN(4) == 0 {
		batch[len(batch)-1].DeliverAt = time.Now().Add(100 * time.Millisecond)
	}
	return batch
}

func (v *views) send(key int) gatewaytest.Answer {
	return v.call("POST", "/notify/batch", map[string]any{"notifications": v.batches[key]}, fmt.Sprint("Idempotency-Key: k", key))
}

func (v *views) publish(batch []viewDraft) {
	v.batches = append(v.batches, batch)
	var answer struct{ Results []struct{ ID notify.ID } }
	v.send(len(v.batches)-1).Decode(v.t, &answer)
	stored := func() { // in one step
		v.model.Trim()
		for i, r := range answer.Results {
			v.wanted[r.ID] = v.wanted[r.ID] || batch[i].Fallback != nil && v.model.Find(r.ID, time.Now()) != nil
		}
	}
	for i, d := range batch {
		id := &answer.Results[i].ID
		if *id == 0 {
			stored()
			eventually(v.t, "the scheduled one", func() bool { _, *id = v.listed(); return *id > v.model.Last })
		}
		e := inboxmodel.Entry{ID: *id, Text: d.Message}
		if d.TTL > 0 {
			e.Expires = time.Now() // compare, which comes next, waits for that
		}
		v.model.Add(e, d.CollapseKey, time.Now())
	}
	stored()
}

// listed returns what GET /inbox shows, as "<unread count>: <text> <read> …", and the newest id.
func (v *views) listed() (string, notify.ID) {
	var page struct {
		Last, Read notify.ID
		Unread     int
		Items      []struct {
			ID      notify.ID
			Message string
			Read    *bool
		}
	}
	v.call("GET", "/inbox?before=", nil).Decode(v.t, &page)
	text := fmt.Sprint(page.Unread, ":")
	for _, item := range page.Items {
		text += fmt.Sprintf(" %s %t", item.Message, item.Read == nil && item.ID <= page.Read || item.Read != nil && *item.Read)
	}
	return text, page.Last
}

func (v *views) compare() {
	v.t.Helper()
	unread, _ := v.model.Counts(time.Now())
	want, listed, shown := fmt.Sprint(unread, ":"), "", ""
	for _, e := range slices.Backward(v.model.Entries) {
		if e.Archived || e.Expired(time.Now()) {
			continue
		}
		want += fmt.Sprintf(" %s %t", e.Text, e.Read)
		if !v.wanted[e.ID] || v.wasRead[e.ID] {
			continue
		}
		eventually(v.t, "the fallback of "+e.Text, func() bool { _, ok := v.told.Load(e.ID); return ok })
	}
	defer func() { v.t.Logf("\nmodel %s\ninbox %s\npage  %s", want, listed, shown) }()
	eventually(v.t, "GET /inbox to agree", func() bool { listed, _ = v.listed(); return listed == want })
	eventually(v.t, "the page to agree", func() bool {
		shown = v.page.text(pageClient + `.unread + ":" + ` + part("item") +
			`.map((e) => " " + e.querySelector('[part~="item-text"]').textContent + " " + !e.part.contains("unread")).join("")`)
		return shown == want
	})
}
