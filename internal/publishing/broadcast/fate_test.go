package broadcast_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"herald/internal/operate/explain"
	"herald/internal/publishing/broadcast"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

func (n node) explain(user string, reference any) (a explain.Answer) {
	n.t.Helper()
	admin := *n.Gateway
	admin.URL = n.AdminURL
	admin.Backend("GET", fmt.Sprintf("/explain.json?user=%s&notification=%v", user, reference), "").Decode(n.t, &a)
	return a
}

// explains checks the cause, and a part of what is said about it.
func (n node) explains(user string, reference any, cause explain.Cause, says string) explain.Answer {
	n.t.Helper()
	a := n.explain(user, reference)
	if a.Cause != cause || !strings.Contains(a.Text+" "+a.Also, says) {
		n.t.Errorf("%s: got %+v, want %s with %q", user, a, cause, says)
	}
	return a
}

func TestExplainABroadcastToTopics(t *testing.T) {
	t.Parallel()
	everywhere(t, func(t *testing.T, n, _ node) {
		n.members("add", "t", "ana", "bo", "cy", "erased")
		n.ok("PUT", "/users/bo/preferences", `{"muted":["news"]}`)
		id := n.send(`{"topics":["t"],"except":["cy"],"kind":"news","message":1}`)
		n.reach(id, broadcast.Done)
		if a := n.explains("ana", id, explain.Offline, ""); int64(a.ID) != n.inbox("ana")[0].ID || a.Broadcast != id || a.Kind != "news" {
			t.Errorf("the copy is %+v", a)
		}
		n.explains("bo", id, explain.Muted, "preferences")
		n.explains("cy", id, explain.LeftOut, "except")
		n.explains("dan", id, explain.NotMember, "the topic t now")
		n.ok("DELETE", "/users/erased", "")
		n.explains("erased", id, explain.Erased, "")
		n.explains("ana", strings.Repeat("0", 22), explain.UnknownBroadcast, "")

		n.ok("DELETE", "/broadcasts/"+id, "")
		n.reach(id, broadcast.Recalled)
		n.explains("ana", id, explain.Recalled, "copy is gone")
		n.explains("bo", id, explain.Recalled, "no copy")

		later := n.send(`{"topics":["t","u","v","w"],"except":["cy"],"delay":"1h","message":1}`)
		if a := n.explains("ana", later, explain.Scheduled, "due at"); a.Also != "" {
			t.Errorf("a member gets %+v", a)
		}
		n.explains("cy", later, explain.Excepted, "")
		n.explains("dan", later, explain.Scheduled, "not a member of any of the topics t, u, v and 1 more")
	})
}

func TestExplainAnAnnouncement(t *testing.T) {
	t.Parallel()
	everywhere(t, func(t *testing.T, n, _ node) {
		id := n.send(`{"everyone":true,"except":["cy"],"kind":"news","message":1}`)
		for range 2 { // the first must not have been a contact
			n.explains("ana", id, explain.AwaitsContact, "until")
		}
		n.explains("cy", id, explain.Excepted, "")
		n.ok("PUT", "/users/bo/preferences", `{"muted":["news"]}`)
		n.has("bo")
		n.explains("bo", id, explain.Muted, "")
		n.has("ana", `1`)
		if a := n.explains("ana", id, explain.Offline, "has no fallback"); strings.Contains(a.Advice, "fallback") {
			t.Errorf("the advice is %q", a.Advice)
		}
		for user, want := range map[string]explain.Cause{"ana": explain.Offline, "bo": explain.Muted, "cy": explain.Excepted, "dan": explain.AwaitsContact} {
			var line explain.Timeline
			if n.ok("GET", "/users/"+user+"/timeline", "").Decode(t, &line); len(line.Notifications) != 1 || line.Notifications[0].Cause != want {
				t.Errorf("%s has %+v, want %s", user, line.Notifications, want)
			}
		}
		if list := n.ok("GET", "/broadcasts?state=all", "").Body; !strings.Contains(list, `"kind":"news"`) {
			t.Errorf("no kind in %s", list)
		}

		n.ok("DELETE", "/broadcasts/"+id, "")
		n.explains("ana", id, explain.Recalled, "at the next contact")
		n.has("ana")
		n.explains("ana", id, explain.Recalled, "copy is gone")

		short := n.send(`{"everyone":true,"ttl":1,"message":2}`)
		ephemeral := n.send(`{"everyone":true,"ephemeral":true,"delay":1,"message":3}`)
		await.True(t, "the announcement's end", func() bool { return n.explain("dan", short).Cause == explain.AnnouncementEnded })
		n.reach(ephemeral, broadcast.Done)
		n.explains("dan", ephemeral, explain.Ephemeral, "")
	})
}

func TestExplainAnUnfinishedJob(t *testing.T) {
	t.Parallel()
	n, redis, id, _ := halfway(t, names("u", 2500))
	n.explains("u00000", id, explain.Offline, "")
	await.True(t, "the pause, with its reason", func() bool { // the job may still find room for a few more copies
		a := n.explain("u02499", id)
		return a.Cause == explain.JobPaused && strings.Contains(a.Text, "maxmemory")
	})
	n.members("add", "t", "late")
	n.explains("late", id, explain.LeftOut, "joined too late")
	behind := n.send(`{"topics":["t"],"except":["u00001"],"message":2}`)
	n.explains("u00000", behind, explain.JobWaiting, "")
	n.explains("u00001", behind, explain.Excepted, "")
	await.True(t, "the metric of a job that stays paused", func() bool {
		metrics := n.Metrics()
		return strings.Contains(metrics, "\nherald_broadcast_retries_total ") && !strings.Contains(metrics, "\nherald_broadcast_retries_total 0\n")
	})

	// A lease that another node seems to hold keeps the job from running.
	n.Stop()
	redis.Client().Do(t.Context(), "ZADD", "broadcast:{jobs}:due", time.Now().Add(time.Hour).UnixMilli(), id)
	redis.Client().HDel(t.Context(), "broadcast:{jobs}:"+id, "paused")
	start(t, "REDIS_URL="+redis.URL()).explains("u02499", id, explain.JobRunning, "not reached")
}

func TestExplainGroupsAndStoredPreferences(t *testing.T) {
	t.Parallel()
	everywhere(t, func(t *testing.T, n, _ node) {
		publish := func(fields string) int64 {
			var r struct{ ID int64 }
			n.ok("POST", "/notify", `{"message":1,`+fields+`}`).Decode(t, &r)
			return r.ID
		}
		const event = `"userId":"ana","group":{"key":"post:9","actor":{"id":"bo"}}`
		first, second, third := publish(event), publish(event), publish(event)
		n.explains("ana", first, explain.Replaced, fmt.Sprint(second, " of the same group"))
		n.explains("ana", first, explain.Replaced, fmt.Sprint("item is now ", third))
		n.explains("ana", second, explain.Replaced, fmt.Sprint(third, " of the same group"))
		n.explains("ana", second, explain.Replaced, "its 3 events")

		now := time.Now().UTC()
		n.ok("PUT", "/users/bo/preferences", fmt.Sprintf(`{"muted":["news"],"quietHours":{"from":%q,"to":%q,"timezone":"UTC"}}`,
			now.Add(-time.Hour).Format("15:04"), now.Add(time.Hour).Format("15:04")))
		publish(`"userId":"bo","kind":"news"`)
		n.explains("bo", time.Now().UTC().Format(time.RFC3339), explain.Muted, "muted")
		n.explains("bo", publish(`"userId":"bo"`), explain.QuietHours, "")
		n.explains("bo", publish(`"userId":"bo","urgency":"high"`), explain.Offline, "")
		n.members("add", "t", "bo")
		id := n.send(`{"topics":["t"],"message":1}`)
		n.reach(id, broadcast.Done)
		n.explains("bo", id, explain.QuietHours, "")
	})
}

// Release 0.3.0 bars a member who has left with the note of a muted copy, and leaves the title at a recall.
func TestExplainWhatAnOlderReleaseHasStored(t *testing.T) {
	t.Parallel()
	redis := redistest.Start(t)
	n := start(t, "REDIS_URL="+redis.URL())
	n.members("add", "t", "bo")
	n.ok("PUT", "/users/bo/preferences", `{"muted":["news"]}`)
	id := n.send(`{"topics":["t"],"kind":"news","message":{"title":"Secret"}}`)
	n.reach(id, broadcast.Done)
	n.members("remove", "t", "bo")
	n.explains("bo", id, explain.Muted, "")
	redis.Client().HDel(t.Context(), "broadcast:{jobs}:"+id, "kind")
	n.explains("bo", id, explain.NotMember, "")

	redis.Client().HSet(t.Context(), "broadcast:{jobs}:"+id, "recalled", 1)
	if body := n.ok("GET", "/users/bo/timeline", "").Body; !strings.Contains(body, `"recalled"`) || strings.Contains(body, "Secret") {
		t.Errorf("after a recall: %s", body)
	}
}
