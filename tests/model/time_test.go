package model

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"time"

	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
)

// The model has no clock. A ttl or a delay is either so short that its step waits for the end, or outlasts the
// test. Quiet hours last all day, until they are switched off.
const lasting = "1h"

func soon() string { return time.Now().Add(20 * time.Millisecond).Format(time.RFC3339Nano) }

// watched are the users who have pages open.
var watched = []string{"ana", "é:{x}"}

// pages are a user's two connections.
type pages struct {
	plain, asks *apptest.Page   // the second asks for notifications in quiet hours
	expired     map[string]bool // messages that have expired, which no frame says
}

func (w *walker) changeQuietHours() {
	name := pick(w, slices.Concat(watched, names))
	u, body := w.user(name), object{"quietHours": nil}
	if u.quiet = !u.quiet; u.quiet {
		body["quietHours"] = object{"from": "00:00", "to": "24:00"}
	}
	w.call("PATCH", pathOf(name)+"/preferences", body, nil)
}

// expire sends each user a notification with the shortest ttl, and waits for their end. Each has still replaced
// its predecessor.
func (w *walker) expire() {
	var paths []string
	for _, name := range names {
		w.compareItems(name, filter{}) // the requests below are contacts too
		d, body := w.newDraft()
		body["userId"], body["ttl"] = name, "1s"
		d.ttl = time.Second
		id, u := w.publish(body).ID, w.user(name)
		if !u.receive(d, nil) {
			continue
		}
		u.items[len(u.items)-1].end = "expired"
		u.items, paths = u.items[:len(u.items)-1], append(paths, fmt.Sprint(pathOf(name), "/notifications/", id))
		if p := w.pages[name]; p != nil {
			p.expired[d.message] = true
		}
	}
	for _, path := range paths {
		await.True(w.t, "the end of the ttl", func() bool { return w.api.Backend("GET", path, "").Status == http.StatusNotFound })
	}
}

// schedule plans a notification for soon or for later, or cancels one.
func (w *walker) schedule() {
	name := pick(w, names)
	u := w.user(name)
	d, body := w.newDraft()
	body["userId"] = name
	switch n := w.r.IntN(4); {
	case n == 0 && len(u.scheduled) > 0:
		path := "/scheduled/" + u.scheduled[0].id
		w.call("DELETE", path, nil, nil)
		w.same("second cancellation", w.send("DELETE", path, nil).Status, http.StatusNotFound)
		u.scheduled = u.scheduled[1:]
	case n <= 1:
		body["delay"] = lasting
		u.scheduled = append(u.scheduled, &plan{d, w.publish(body).Scheduled})
	default:
		body["deliverAt"] = soon()
		w.publish(body)
		u.receive(d, nil)
	}
	w.compareScheduled(name)
}

// compareScheduled waits until what is due has been published.
func (w *walker) compareScheduled(name string) {
	w.eventually("scheduled for "+name, func() (any, any) {
		type entry struct {
			ID, About, Ref string
			Message        struct{ Text string }
		}
		var got struct{ Scheduled []entry }
		w.call("GET", pathOf(name)+"/scheduled?limit=100", nil, &got)

		var want []entry
		for _, p := range w.user(name).scheduled {
			e := entry{ID: p.id, About: p.about, Ref: p.ref}
			e.Message.Text = p.message
			want = append(want, e)
		}

		return got.Scheduled, want
	})
}

// eventually is same for what happens in the background.
func (w *walker) eventually(what string, look func() (got, want any)) {
	w.t.Helper()
	var got, want any
	await.Within(30*time.Second, func() bool {
		got, want = look()
		return fmt.Sprintf("%+v", got) == fmt.Sprintf("%+v", want)
	})
	w.same(what, got, want)
}

// reload opens a user's pages anew, with the whole log.
func (w *walker) reload(name string) {
	if p := w.pages[name]; p != nil {
		p.plain.Close()
		p.asks.Close()
	}
	w.trail = append(w.trail, name+" opens pages")
	w.compareItems(name, filter{})
	w.pages[name] = &pages{w.g.Open(name, "ws", "&since=0"), w.g.Open(name, "events", "&since=0&quiet=1"), map[string]bool{}}
}

// comparePages checks that the page that asks always shows the inbox, and the other one unless something waits.
func (w *walker) comparePages() {
	for _, name := range watched {
		u, p := w.user(name), w.pages[name]
		u.waits = u.waits && u.quiet
		w.comparePage(name+"'s page that asks", u, p.asks, p.expired)
		if !u.waits {
			w.comparePage(name+"'s plain page", u, p.plain, p.expired)
		}
	}
}

func (w *walker) comparePage(what string, u *user, p *apptest.Page, expired map[string]bool) {
	type shown struct {
		Messages []string
		Unread   int
	}
	want := shown{Unread: u.counts(filter{}).Unread}
	for _, it := range u.items {
		want.Messages = append(want.Messages, it.message)
	}
	w.eventually(what, func() (any, any) {
		messages, unread := p.Shows()
		got := shown{Unread: unread}
		for _, text := range messages {
			var m struct{ Text string }
			if json.Unmarshal([]byte(text), &m) != nil || !expired[m.Text] {
				got.Messages = append(got.Messages, m.Text)
			}
		}
		if len(expired) > 0 { // a real client would fetch the count
			got.Unread = want.Unread
		}
		return got, want
	})
}
