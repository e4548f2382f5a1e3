package broadcast_test

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"herald/internal/publishing/broadcast"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

func TestOneEventOfABroadcastCanBeRecalled(t *testing.T) {
	t.Parallel()
	for _, audience := range []string{`"topics":["t"]`, `"everyone":true`} {
		n := start(t, "REDIS_URL="+redistest.Start(t).URL())
		n.members("add", "t", "ana")
		ids := map[string]string{}
		for _, author := range []string{"bo", "cy", "di"} {
			ids[author] = n.send(`{` + audience + `,"group":{"key":"g","actor":{"id":"` + author + `"}},"message":"by ` + author + `"}`)
			n.reach(ids[author], broadcast.Done)
			n.has("ana", `"by `+author+`"`)
		}
		if a := n.Backend("DELETE", "/broadcasts/"+ids["bo"]+"?only=item", ""); a.Status != 400 {
			t.Errorf("an unknown only got %d %s", a.Status, a.Body)
		}
		for author, query := range map[string]string{"bo": "?only=event", "di": ""} {
			n.ok("DELETE", "/broadcasts/"+ids[author]+query, "")
			n.reach(ids[author], broadcast.Recalled)
		}
		n.has("ana", `"by cy"`)
		if got := n.ok("GET", "/users/ana/inbox", "").Body; !strings.Contains(got, `"count":1,"actorCount":1,"actors":[{"id":"cy"}]`) {
			t.Errorf("with %s the inbox is %s", audience, got)
		}
		if got := n.ok("PATCH", "/broadcasts/"+ids["cy"], `{"message":{"actions":[{"id":1,"label":"Yes"}]}}`).Body; !strings.Contains(got, `"warnings"`) {
			t.Errorf("an edit with an action that cannot be shown got %s", got)
		}
	}
}

func TestRecallOfABroadcastCanRemoveItsWholeGroup(t *testing.T) {
	t.Parallel()

	for _, audience := range []string{`"topics":["t"]`, `"everyone":true`} {
		n := start(t, "REDIS_URL="+redistest.Start(t).URL())
		n.members("add", "t", "ana")

		// After eight later events, the group only counts the broadcast.
		for _, later := range []int{0, 1, 8} {
			const direct = `{"userId":"ana","group":{"key":"g"},"message":"direct"}`
			n.ok("POST", "/notify", direct)
			id := n.send(`{` + audience + `,"group":{"key":"g"},"message":"broadcast"}`)
			n.reach(id, broadcast.Done)
			n.has("ana", `"broadcast"`)

			for range later {
				n.ok("POST", "/notify", direct)
			}

			n.ok("DELETE", "/broadcasts/"+id+"?only=group", "")
			n.reach(id, broadcast.Recalled)
			n.has("ana")
		}
	}
}

// The groups of two kinds share a key and overlap in time, and both only count their middle events.
func TestRecallOfABroadcastChangesOnlyTheGroupOfItsKind(t *testing.T) {
	t.Parallel()

	n := start(t, "REDIS_URL="+redistest.Start(t).URL())
	n.members("add", "t", "ana")

	sendBoth := func() {
		for _, kind := range []string{"a", "b"} {
			n.ok("POST", "/notify", `{"userId":"ana","kind":"`+kind+`","group":{"key":"g"},"message":1}`)
		}
	}
	sendBoth()

	var ids []string
	for _, kind := range []string{"b", "a", "b"} {
		id := n.send(`{"topics":["t"],"kind":"` + kind + `","group":{"key":"g"},"message":1}`)
		n.reach(id, broadcast.Done)
		ids = append(ids, id)
	}
	for range 8 {
		sendBoth()
	}

	recall := func(id, kind string, want int) {
		n.ok("DELETE", "/broadcasts/"+id, "")
		n.reach(id, broadcast.Recalled)

		got := n.ok("GET", "/users/ana/inbox?kind="+kind, "").Body
		if !strings.Contains(got, fmt.Sprintf(`"count":%d,`, want)) {
			t.Errorf("want %d events of the kind %s in %s", want, kind, got)
		}
	}
	recall(ids[0], "b", 10)

	var inbox struct{ Items []struct{ ID int64 } }
	n.ok("GET", "/users/ana/inbox?kind=b", "").Decode(t, &inbox)
	n.ok("DELETE", fmt.Sprintf("/users/ana/notifications/%d?only=group", inbox.Items[0].ID), "")

	recall(ids[2], "a", 10)
	recall(ids[1], "a", 9)
}

// Release 0.13.0 records a recall without only=event like this. It removes a group only where the broadcast is the
// newest event.
func TestRunningRecallKeepsItsMeaning(t *testing.T) {
	t.Parallel()
	redis := redistest.Start(t)
	n := start(t, "REDIS_URL="+redis.URL())

	for _, user := range []string{"ana", "bo"} {
		n.ok("POST", "/notify", `{"userId":"`+user+`","group":{"key":"g"},"message":"earlier"}`)
	}
	id := n.send(`{"everyone":true,"group":{"key":"g"},"message":"broadcast"}`)
	n.has("ana", `"broadcast"`)
	n.has("bo", `"broadcast"`)
	n.ok("POST", "/notify", `{"userId":"bo","group":{"key":"g"},"message":"later"}`)

	rdb := redis.Client()
	for _, key := range rdb.Keys(t.Context(), "*"+id).Val() {
		if rdb.HExists(t.Context(), key, "mode").Val() {
			rdb.HSet(t.Context(), key, "recalled", 1, "only", "", "rev", 2, "applied", 2)
		}
	}

	n = start(t, "REDIS_URL="+redis.URL())
	n.ok("DELETE", "/broadcasts/"+id, "")
	n.has("ana")
	n.has("bo", `"later"`)
}

// The item keeps the id of the recalled copy, but shows another event.
func TestALaterChangeLeavesTheItemOfARecalledCopy(t *testing.T) {
	t.Parallel()
	n := start(t, "REDIS_URL="+redistest.Start(t).URL())
	n.members("add", "t", "ana", "bo")
	n.ok("POST", "/notify", `{"userId":"ana","group":{"key":"g"},"message":"direct"}`)
	id := n.send(`{"topics":["t"],"group":{"key":"g"},"message":"topic"}`)
	n.reach(id, broadcast.Done)
	n.ok("POST", "/topics/t/members", `{"remove":["ana"],"recall":true}`)
	for _, message := range []string{`"for members"`, `"again"`} {
		n.ok("PATCH", "/broadcasts/"+id, `{"message":`+message+`}`)
		n.reach(id, broadcast.Done)
		n.has("ana", `"direct"`)
		n.has("bo", message)
	}
	n.ok("DELETE", "/broadcasts/"+id, "")
	n.reach(id, broadcast.Recalled)
	n.has("ana", `"direct"`)
	n.has("bo")
}

func TestACopyThatIsTooOldToLeaveItsGroupNeverComesBack(t *testing.T) {
	t.Parallel()
	for _, request := range [][3]string{{"DELETE", "/broadcasts/<id>?only=event"}, {"POST", "/topics/t/members", `{"remove":["ana"],"recall":true}`}} {
		n := start(t, "REDIS_URL="+redistest.Start(t).URL())
		n.members("add", "t", "ana")
		id := n.send(`{"topics":["t"],"group":{"key":"g"},"message":"recalled"}`)
		n.reach(id, broadcast.Done)
		later := make([]item, 5)
		for i := range later {
			n.ok("POST", "/notify", `{"userId":"ana","group":{"key":"g"},"message":"later"}`).Decode(t, &later[i])
		}
		n.ok(request[0], strings.Replace(request[1], "<id>", id, 1), request[2])
		if request[0] == "DELETE" {
			n.reach(id, broadcast.Recalled)
		}
		n.has("ana", `"later"`)
		for _, event := range slices.Backward(later) {
			n.ok("DELETE", fmt.Sprintf("/users/ana/notifications/%d?only=event", event.ID), "")
		}
		n.has("ana")
	}
}

func TestSentAtSurvivesEditsGroupsAndActions(t *testing.T) {
	t.Parallel()
	const message = `"message":{"actions":[{"id":"yes","label":"Yes"}]}}`
	for _, audience := range []string{`"topics":["t"]`, `"everyone":true`} {
		n := start(t, "REDIS_URL="+redistest.Start(t).URL())
		n.members("add", "t", "ana")
		n.ok("POST", "/notify", `{"userId":"ana","group":{"key":"g"},"message":"earlier"}`)
		id := n.send(`{` + audience + `,"group":{"key":"g"},"message":1}`)
		sent := n.reach(id, broadcast.Done).DeliverAt.UnixMilli()
		check := func(after string, want int64) item {
			t.Helper()
			items := n.inbox("ana")
			if len(items) != 1 || items[0].SentAt != want {
				t.Fatalf("with %s, after %s ana has %+v, want sentAt %d", audience, after, items, want)
			}
			return items[0]
		}
		check("joining a group", sent)
		n.ok("PATCH", "/broadcasts/"+id, `{`+message)
		n.reach(id, broadcast.Done)
		check("an edit", sent)
		n.ok("POST", "/notify", `{"userId":"ana","group":{"key":"g"},"message":"later"}`)
		newest := check("a direct event", 0).ID
		n.ok("DELETE", fmt.Sprintf("/users/ana/notifications/%d?only=event", newest), "")
		check("that event's recall", sent)
		n.ok("POST", "/inbox/action", fmt.Sprintf(`{"id":%d,"action":"yes"}`, newest), "Authorization: Bearer "+gatewaytest.UserToken("ana"))
		check("an action", sent)
	}
}
