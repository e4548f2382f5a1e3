package year

import (
	"fmt"
	"strings"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/inboxmodel"
)

type announcement struct {
	inboxmodel.Entry
	except string
}

type receipt struct{ Broadcast, Scheduled string }

func message(title string) object {
	return object{
		"title":   title,
		"text":    "The figures for the third quarter are ready. Could you check the second table before Friday's meeting?",
		"url":     "https://app.example.com/projects/quarterly-report/documents/" + title,
		"actions": []object{{"id": "approve", "label": "Approve"}},
	}
}

func (y *year) newEntry(kind string) inboxmodel.Entry {
	return inboxmodel.Entry{Text: y.unique("title"), Kind: kind}
}

func (y *year) publish(e inboxmodel.Entry, body object) (r receipt) {
	body["kind"] = e.Kind
	body["message"] = message(e.Text)
	y.call("POST", "/notify", body, gatewaytest.BearerKey, "Idempotency-Key: "+e.Text).Decode(y.t, &r)

	return r
}

// notify sends a user the day's notifications. The kinds take turns, so that every seed has all of them.
func (y *year) notify(u *user) {
	kinds := []string{"mention", "comment", "build", "offer", "reminder", "tips", "typing"}

	for i := range 2 + y.random.IntN(3) {
		kind := kinds[(y.day%month+u.place+2*i)%len(kinds)]
		y.notifyOf(u, y.newEntry(kind))
	}
}

func (y *year) notifyOf(u *user, e inboxmodel.Entry) {
	y.workspaces[e.Text] = workspaceOf(y.day)
	body := object{"userId": u.name, "workspace": workspaceOf(y.day)}
	body["about"], body["ref"] = fmt.Sprintf("document-%03d", y.day/15), e.Text
	fallback := object{"after": "1h", "unless": "read", "via": []string{"email", "webpush", "mobile", "webhook"}}
	key := fmt.Sprintf("%s-%03d", e.Kind, y.day/15)

	switch e.Kind {
	case "mention":
		body["fallback"] = fallback
		y.receive(u, e, "")
	case "comment":
		fallback["digest"] = "1h"
		body["fallback"] = fallback
		body["group"] = object{"key": key, "actor": object{"id": y.unique("actor")}}
		y.receive(u, e, key)
	case "build":
		body["collapseKey"] = key
		y.receive(u, e, key+" in "+workspaceOf(y.day))
	case "offer":
		ttl := days(1 + y.random.IntN(20))
		body["ttl"] = ttl.String()
		e.Expires = y.now().Add(ttl)
		if u.place != choosesInWorkspaces {
			y.receive(u, e, "")
		}
	case "reminder":
		body["delay"] = days(1).String()
	case "typing":
		body["ephemeral"] = true
	}

	r := y.publish(e, body)
	if e.Kind != "reminder" {
		return
	}

	if y.oneIn(4) {
		y.backend("DELETE", "/scheduled/"+r.Scheduled, nil)
	} else {
		u.scheduled = append(u.scheduled, e)
	}
}

func (y *year) awaitScheduled(u *user) {
	for _, e := range u.scheduled {
		y.await(func() string { return strings.Join(y.keys("user:{"+u.name+"}:scheduled"), "") })
		y.receive(u, e, "")
	}

	u.scheduled = nil
}

// broadcast publishes to the team every other day, and to everyone every tenth. It edits or recalls some.
func (y *year) broadcast() {
	except := y.users[y.random.IntN(places)].name

	if y.day%2 == 0 {
		e := y.newEntry("team")
		kept := y.publishAndRevise(&e, object{"topics": []string{"team"}, "except": []string{except}})

		for _, u := range y.users {
			if kept && u.name != except {
				y.receive(u, e, "")
			}
		}
	}

	if y.day%10 == 0 {
		e := y.newEntry("news")
		e.Expires = y.now().Add(days(25))

		if y.publishAndRevise(&e, object{"everyone": true, "ttl": days(25).String(), "except": []string{except}}) {
			y.announcements = append(y.announcements, announcement{e, except})
		}
	}
}

// publishAndRevise reports false if it has recalled the broadcast.
func (y *year) publishAndRevise(e *inboxmodel.Entry, body object) bool {
	path := "/broadcasts/" + y.publish(*e, body).Broadcast
	y.awaitState(path, "done")

	switch y.day % month {
	case 10:
		e.Text = y.unique("title")
		y.backend("PATCH", path, object{"message": message(e.Text)})
		y.awaitState(path, "done")
	case 20:
		y.backend("DELETE", path, nil)
		y.awaitState(path, "recalled")
		return false
	}

	return true
}

func (y *year) awaitState(path, want string) {
	y.await(func() string {
		var status struct{ State string }
		y.backend("GET", path, nil).Decode(y.t, &status)
		if status.State == want {
			return ""
		}

		return path + " to be " + want
	})
}
