package server

import (
	"encoding/json"
	"fmt"
	"maps"
	"os"
	"reflect"
	"slices"
	"strings"
	"testing"

	"herald/internal/notify"
	"herald/internal/publishing/schedule"
	"herald/internal/redis/redisx"
)

// everyField holds publishes that together set every field, each to a value that is not its default
// and in the form in which the gateway shows it. The first one is stored when it is due.
var everyField = []string{
	`"message":{"a":1},"kind":"order.shipped","ttl":60,"urgency":"high","collapseKey":"order:7","workspace":"acme","about":"order:7","ref":"parcel:2",` +
		`"fallback":{"after":"600s","unless":"read","via":["webpush"]}`,
	`"message":1,"ephemeral":true`,
	`"message":3,"inbox":false`,
	`"message":2,"group":{"key":"post:9","actor":{"id":"ana","name":"Ana","avatar":"/ana.png"}}`,
}

var (
	// setByTheNode are the fields of notify.Draft that a node sets when it delivers.
	setByTheNode = []string{"Span", "Quiet", "Skip", "Broadcast", "SentAt", "EmailID"}
	// onlyWhileScheduled are the fields of notify.Draft that need a delay, which the examples cannot have.
	// TestAReminderMovesAndIsCanceledByItsKey in internal/app covers them.
	onlyWhileScheduled = []string{"ScheduleKey"}
	// notForClients are the fields of a publish that frames and the inbox do not show.
	notForClients = []string{"ttl", "fallback"}
)

const exampleTraceParent = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"

// draftOf returns the draft of a publish with these fields and this traceparent header.
func draftOf(t *testing.T, body, traceParent string) notify.Draft {
	t.Helper()
	r, err := notify.ParseRequest([]byte(body))
	if err != nil {
		t.Fatal(err)
	}
	r.TraceParent = traceParent
	if f := r.Fallback; f != nil { // whether via was the default is not stored
		r.Fallback = &notify.Fallback{After: f.After, Unless: f.Unless, Via: f.Via}
	}
	return r.Draft
}

func TestTheExamplesSetEveryFieldOfADraft(t *testing.T) {
	for f := range reflect.TypeFor[notify.Draft]().Fields() {
		set := slices.ContainsFunc(everyField, func(fields string) bool {
			d := draftOf(t, `{"userId":"u",`+fields+`}`, exampleTraceParent)
			return !reflect.ValueOf(d).FieldByIndex(f.Index).IsZero()
		})
		if set == slices.Contains(slices.Concat(setByTheNode, onlyWhileScheduled), f.Name) {
			t.Errorf("Draft.%s must be either parsed from everyField or listed in setByTheNode", f.Name)
		}
	}
}

func TestEveryFieldSurvivesParseScheduleListAndFrame(t *testing.T) {
	h := newTestServer(t)
	for i, fields := range everyField {
		user := fmt.Sprint("u", i)
		body := `{"userId":"` + user + `","delay":3600,` + fields + `}`
		h.request("POST", "/notify", body, "Traceparent", exampleTraceParent)
		entry := h.scheduled(user)
		if want := draftOf(t, body, exampleTraceParent); !reflect.DeepEqual(entry.Draft, want) {
			t.Errorf("the schedule holds %+v, want %+v", entry.Draft, want)
		}

		var sent map[string]json.RawMessage
		if err := json.Unmarshal([]byte(`{"traceparent":"`+exampleTraceParent+`",`+fields+`}`), &sent); err != nil {
			t.Fatal(err)
		}
		listed := h.onlyItem("/users/"+user+"/scheduled", "scheduled")
		for name, value := range sent {
			if string(listed[name]) != string(value) {
				t.Errorf("the list has %s: %s, want %s", name, listed[name], value)
			}
		}
		if entry.Draft.Ephemeral || entry.Draft.NoBell {
			continue
		}

		due := schedule.Due{Entry: entry, Key: redisx.UserKey(user, "scheduled"), Field: entry.ID}
		if n, err := h.Publisher.Due(t.Context(), []schedule.Due{due}); n != 1 || err != nil {
			t.Fatalf("%d published, %v", n, err)
		}
		frame := h.onlyItem("/users/"+user+"/inbox", "items")
		for name, value := range sent {
			if slices.Contains(notForClients, name) {
				value = nil
			} else if name == "group" {
				value = []byte(`{"key":"post:9","count":1,"actorCount":1,"actors":[{"id":"ana","name":"Ana","avatar":"/ana.png"}]}`)
			}
			if string(frame[name]) != string(value) {
				t.Errorf("the frame in the inbox has %s: %s, want %s", name, frame[name], value)
			}
		}
	}
}

// scheduled returns a user's only scheduled notification.
func (h *testServer) scheduled(user string) schedule.Entry {
	h.t.Helper()
	list, _, err := h.Schedule.List(h.t.Context(), user, "", 2)
	if err != nil || len(list) != 1 {
		h.t.Fatalf("scheduled: %+v, %v", list, err)
	}
	return list[0]
}

// onlyItem returns the fields of the only object in a response's list.
func (h *testServer) onlyItem(path, list string) map[string]json.RawMessage {
	h.t.Helper()
	_, body := h.request("GET", path, "")
	var response map[string]json.RawMessage
	var items []map[string]json.RawMessage
	if json.Unmarshal([]byte(body), &response) != nil || json.Unmarshal(response[list], &items) != nil || len(items) != 1 {
		h.t.Fatalf("%s: %s", path, body)
	}
	return items[0]
}

// The file holds what a gateway of release 0.2.0 wrote to Redis for these publishes. Never regenerate it.
func TestPublishesAreStoredAsByRelease020(t *testing.T) {
	text, err := os.ReadFile("testdata/publishes-0.2.0.json")
	if err != nil {
		t.Fatal(err)
	}
	var golden []struct{ Fields, TraceParent, NowPrint, LaterPrint, Entry, Tail string }
	if err := json.Unmarshal(text, &golden); err != nil || len(golden) == 0 {
		t.Fatalf("%d publishes, %v", len(golden), err)
	}
	h := newTestServer(t)
	prints := map[string]bool{}
	for i, g := range golden {
		user := fmt.Sprint("u", i)
		body := `{"userId":"` + user + `",` + g.Fields
		h.request("POST", "/notify", body+`}`, "Traceparent", g.TraceParent, "Idempotency-Key", "now"+user)
		h.request("POST", "/notify", body+`,"delay":3600}`, "Traceparent", g.TraceParent, "Idempotency-Key", "later"+user)
		prints[g.NowPrint], prints[g.LaterPrint] = true, true

		entry := h.scheduled(user)
		if stored := h.redis.HGet(redisx.UserKey(user, "scheduled"), entry.ID); stored != g.Entry {
			t.Errorf("entry %q, want %q", stored, g.Entry)
		}
		if want := draftOf(t, body+`}`, g.TraceParent); !reflect.DeepEqual(entry.Draft, want) {
			t.Errorf("%q is read as %+v, want %+v", g.Entry, entry.Draft, want)
		}
		if strings.Contains(g.Fields, `"urgency":"high"`) { // the one addition to these frames
			g.Tail = strings.Replace(g.Tail, `"message":`, `"urgency":"high","message":`, 1)
		}
		if tail := string(notify.AppendTail(nil, &entry.Draft)); tail != g.Tail && !entry.Draft.Ephemeral {
			t.Errorf("frame …%s, want …%s", tail, g.Tail)
		}
	}
	stored := map[string]bool{}
	for _, key := range h.redis.Keys() {
		if strings.HasPrefix(key, "idempotency:") {
			stored[h.redis.HGet(key, "print")] = true
		}
	}
	if !maps.Equal(stored, prints) {
		t.Errorf("fingerprints %v, want %v", stored, prints)
	}
}
