package model

import (
	"fmt"
	"net/url"
	"slices"
	"strings"
)

var (
	abouts = []string{"issue:1", "issue:1/é {x}"}
	refs   = []string{"", "1", "10", "comment:1"}
)

// thing is what notifications are about.
type thing struct{ about, workspace string }

func (d draft) thing() thing { return thing{d.about, d.workspace} }

func (w *walker) newThing() thing { return thing{pick(w, abouts), pick(w, workspaces)} }

func (u *user) mutesThingOf(d draft) bool {
	return u.mutes[d.thing()] && !matches("billing.*", d.kind) && d.kind != "mention"
}

// selectsExactly is how recalls and edits select.
func (f filter) selectsExactly(d draft) bool { return d.workspace == f.workspace && f.selectsLabels(d) }

// exactQuery is the query of a recall, an edit or a mute.
func (f filter) exactQuery() string {
	if f.workspace != "" {
		return f.query()
	}

	return strings.Replace(f.query(), "workspace=", "noWorkspace=true", 1)
}

// recall returns how many direct notifications or events it has removed, and how many copies.
func (u *user) recall(f filter) (direct, copies int) {
	count := func(copied bool) {
		if copied {
			copies++
		} else {
			direct++
		}
	}

	u.scheduled = slices.DeleteFunc(u.scheduled, func(p *plan) bool {
		selected := f.selectsExactly(p.draft)
		if selected {
			direct++
		}

		return selected
	})

	u.items = slices.DeleteFunc(u.items, func(it *item) bool {
		if f.ref == "" && len(f.kinds) == 0 {
			selected := f.selectsExactly(it.draft)
			if selected {
				count(it.copied)
			}

			return selected
		}

		recalled, empty := it.recallEvents(func(e *event) bool { return f.selectsExactly(e.draft) })
		for _, e := range recalled {
			count(e.of != nil)
		}

		return empty
	})

	return direct, copies
}

// edit returns how many it has changed. Copies follow their broadcasts.
func (u *user) edit(f filter, message string) (edited int) {
	for _, p := range u.scheduled {
		if f.selectsExactly(p.draft) {
			p.message = message
			edited++
		}
	}

	for _, it := range u.items {
		for _, e := range it.held() {
			if e.of == nil && f.selectsExactly(e.draft) {
				e.message = message
				edited++
			}
		}
	}

	return edited
}

// discuss gives a group several events, and then changes some.
func (w *walker) discuss() {
	t, name := w.newThing(), pick(w, names)

	for range 3 + w.r.IntN(8) {
		d, body := w.newDraftAbout(t, "k")
		if w.r.IntN(5) == 0 {
			w.sendToTopics(d, body, topics)
			continue
		}

		body["userId"] = name
		w.same("skipped", w.publish(body).Skipped == "muted", !w.user(name).receive(d, nil))
	}

	if w.r.IntN(2) == 0 {
		w.changeBroadcast()
	}
	for range w.r.IntN(3) {
		w.change(t, name)
	}
}

func (w *walker) changeThing() { w.change(w.newThing(), pick(w, names)) }

// change recalls or edits notifications about a thing, for the user or for all.
func (w *walker) change(t thing, name string) {
	f := filter{workspace: t.workspace, about: t.about, ref: pick(w, refs)}
	if w.r.IntN(3) == 0 {
		f.kinds = w.some(patterns, 1, 2)
	}

	switch n := w.r.IntN(3); {
	case n == 0:
		var got struct{ Recalled int }
		w.call("DELETE", pathOf(name)+"/notifications?"+f.exactQuery(), nil, &got)
		direct, copies := w.user(name).recall(f)
		w.same("recalled for "+name, got.Recalled, direct+copies)
	case n == 1 && f.ref != "":
		w.editForAll(f)
	default:
		w.recallForAll(f)
	}

	for _, name := range []string{name, pick(w, names)} {
		w.compareItems(name, filter{})
		w.compareScheduled(name)
	}
}

func (w *walker) selectedBroadcasts(f filter) []*broadcast {
	return slices.DeleteFunc(slices.Clone(w.broadcasts), func(b *broadcast) bool { return b.recalled || !f.selectsExactly(b.draft) })
}

func (w *walker) recallForAll(f filter) {
	var got struct{ Recalled int }
	w.call("DELETE", "/notifications?"+f.exactQuery(), nil, &got)

	want := 0
	for _, u := range w.users {
		direct, _ := u.recall(f)
		want += direct
	}
	for _, b := range w.selectedBroadcasts(f) {
		b.recalled = true
		w.compareStatus(b)
		want++
	}

	w.same("recalled", got.Recalled, want)
}

func (w *walker) editForAll(f filter) {
	message := w.newMessage()
	var got struct{ Updated int }
	w.call("PATCH", "/notifications?"+f.exactQuery(), object{"message": messageOf(message)}, &got)

	want := 0
	for _, u := range w.users {
		want += u.edit(f, message)
	}
	for _, b := range w.selectedBroadcasts(f) {
		b.message = message
		for _, u := range w.users {
			u.follow(b)
		}
		w.compareStatus(b)
		want++
	}

	w.same("updated", got.Updated, want)
}

func (w *walker) changeMute() {
	name, t := pick(w, names), w.newThing()
	u, _ := w.compareItems(name, filter{})

	method := "PUT"
	if u.mutes[t] && w.r.IntN(3) > 0 {
		method = "DELETE"
		delete(u.mutes, t)
	} else {
		u.mutes[t] = true
	}

	var got struct{ Muted bool }
	w.call(method, pathOf(name)+"/inbox/mutes/"+url.PathEscape(t.about)+"?"+filter{workspace: t.workspace}.exactQuery(), nil, &got)
	w.same("muted", got.Muted, u.mutes[t])
}

// compareMutes also checks that each mute has its newest remaining notification.
func (w *walker) compareMutes(name string) {
	u := w.user(name)

	want := map[thing]string{}
	for t := range u.mutes {
		want[t] = ""
	}
	for _, it := range u.items {
		if u.mutes[it.thing()] {
			want[it.thing()] = it.message
		}
	}

	got := map[thing]string{}
	for after := new(string); after != nil; {
		var page struct {
			Mutes []struct {
				About, Workspace string
				Notification     frame
			}
			Next *string
		}
		w.call("GET", fmt.Sprintf("%s/inbox/mutes?limit=2&after=%s", pathOf(name), url.QueryEscape(*after)), nil, &page)

		for _, mute := range page.Mutes {
			got[thing{mute.About, mute.Workspace}] = mute.Notification.Message.Text
		}
		after = page.Next
	}

	w.same("mutes of "+name, got, want)
}
