package model

import (
	"cmp"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"time"
)

var (
	names      = []string{"ana", "bo", "cy", "di", "jobs", "é:{x}"} // the last two test how keys are made
	topics     = []string{"project:1", "project:10", "ana"}
	kinds      = []string{"", "comment.new", "comment.reply", "billing.due", "tips", "mention"}
	patterns   = []string{"*", "comment.*", "comment.new", "billing.*", "tips"}
	workspaces = []string{"", "acme", "beta"}
)

func pathOf(name string) string { return "/users/" + url.PathEscape(name) }

func (w *walker) changeMembers() {
	topic, chosen := pick(w, topics), w.some(names, 2, 5)
	for i, name := range chosen {
		w.user(name).topics[topic] = i > 0
	}
	var got struct{ Members int }
	w.call("POST", "/topics/"+topic+"/members", object{"remove": chosen[:1], "add": chosen[1:]}, &got)
	w.same("members", got.Members, len(w.members(topic)))
}

func (w *walker) changePreferences() {
	name := pick(w, names)
	u := w.user(name)
	before := choices{u.muted, maps.Clone(u.inbox)}

	if w.changeChoices(pathOf(name)+"/preferences", &u.choices) == "PUT" {
		u.quiet = false
	}
	u.clearOptIns(before)
}

func (w *walker) changeChoices(path string, c *choices) (method string) {
	method, channels := pick(w, []string{"PUT", "PATCH"}), object{}
	body := object{"channels": channels}
	if method == "PUT" {
		*c = choices{inbox: map[string]bool{}}
	}

	if w.r.IntN(2) == 0 {
		c.muted = w.some(patterns, 0, 2)
		body["muted"] = c.muted
	}
	for _, pattern := range w.some(patterns, 0, 2) {
		if method == "PATCH" && w.r.IntN(3) == 0 {
			channels[pattern] = nil
			delete(c.inbox, pattern)
		} else {
			c.inbox[pattern] = w.r.IntN(3) > 0
			channels[pattern] = object{"inbox": c.inbox[pattern]}
		}
	}

	w.call(method, path, body, nil)

	return method
}

func (w *walker) newMessage() string {
	w.serial++

	return fmt.Sprint("m", w.serial)
}

// newDraft returns a random draft, half of which are about a thing, and its fields.
func (w *walker) newDraft() (draft, object) {
	return w.newDraftAbout(thing{pick(w, []string{"", pick(w, abouts)}), pick(w, workspaces)}, "")
}

// newDraftAbout chooses the group too, unless groupKey is set.
func (w *walker) newDraftAbout(t thing, groupKey string) (draft, object) {
	d := draft{message: w.newMessage(), kind: pick(w, kinds), workspace: t.workspace, about: t.about, groupKey: groupKey}
	d.number = w.serial
	if d.about != "" {
		d.ref = pick(w, refs)
	}

	if groupKey == "" {
		key := pick(w, []string{"k", "k", "l"})
		switch w.r.IntN(4) {
		case 0:
			d.collapseKey = key
		case 1, 2:
			d.groupKey = key
		}
	}

	if d.groupKey != "" && w.r.IntN(3) > 0 { // only events of one kind make a group grow
		d.kind = "comment.new"
	}

	body := object{
		"message": messageOf(d.message), "kind": d.kind, "workspace": d.workspace, "about": d.about, "ref": d.ref, "collapseKey": d.collapseKey,
	}
	if d.groupKey != "" {
		d.groupKey = w.groupKey(t, d.groupKey)
		group := object{"key": d.groupKey}
		if d.actor = pick(w, []string{"", "a", "b", "c", "d", "e"}); d.actor != "" {
			group["actor"] = object{"id": d.actor}
		}
		body["group"] = group
	}
	if d.urgent = w.r.IntN(8) == 0; d.urgent {
		body["urgency"] = "high"
	}
	if d.expires = w.r.IntN(4) == 0; d.expires {
		body["ttl"] = lasting
		d.ttl, _ = time.ParseDuration(lasting)
	}
	if w.r.IntN(3) == 0 {
		body["fallback"] = object{"after": lasting, "unless": "read", "via": []string{"webpush"}}
	}
	maps.DeleteFunc(body, func(_ string, value any) bool { return value == "" })
	return d, body
}

type receipt struct {
	ID                            int64
	Broadcast, Skipped, Scheduled string
}

// keyed is a publish that had an idempotency key.
type keyed struct {
	key   string
	body  object
	first receipt
}

func (w *walker) publish(body object) (got receipt) {
	if w.r.IntN(2) == 0 {
		w.call("POST", "/notify", body, &got)
		return got
	}
	key := w.newMessage()
	a := w.send("POST", "/notify", body, "Idempotency-Key", key)
	w.same("publish", a.Status, http.StatusOK)
	a.Decode(w.t, &got)
	w.keyed = append(w.keyed, keyed{key, body, got})
	return got
}

// retry changes nothing in the model.
func (w *walker) retry() {
	if len(w.keyed) == 0 {
		return
	}
	k := pick(w, w.keyed)
	var got receipt
	a := w.send("POST", "/notify", k.body, "Idempotency-Key", k.key)
	a.Decode(w.t, &got)
	w.same("retry", []any{a.Status, a.Header.Get("Idempotency-Replay"), got}, []any{http.StatusOK, "true", k.first})
	other := maps.Clone(k.body)
	other["message"] = "another"
	w.same("another request with that key", w.send("POST", "/notify", other, "Idempotency-Key", k.key).Status, http.StatusUnprocessableEntity)
}

func (w *walker) publishDirectly() {
	d, body := w.newDraft()
	to := w.some(names, 1, 2)
	if len(to) == 1 {
		body["userId"] = to[0]
		w.same("skipped", w.publish(body).Skipped == "muted", !w.user(to[0]).receive(d, nil))
		return
	}
	body["userIds"] = to
	w.publish(body)
	for _, name := range to {
		w.user(name).receive(d, nil)
	}
}

// publishBatch may have several notifications for one user.
func (w *walker) publishBatch() {
	var list []object
	for range 1 + w.r.IntN(4) {
		name := pick(w, names)
		d, body := w.newDraft()
		body["userId"] = name
		list = append(list, body)
		w.user(name).receive(d, nil)
	}

	w.call("POST", "/notify/batch", object{"notifications": list}, nil)
}

func (w *walker) broadcast(d draft, body object, exceptable []string) *broadcast {
	b := &broadcast{draft: d, except: w.some(exceptable, 0, 2)}
	if len(b.except) > 0 {
		body["except"] = b.except
	}
	b.id = w.publish(body).Broadcast
	w.broadcasts = append(w.broadcasts, b)
	return b
}

func (w *walker) publishToTopics() {
	d, body := w.newDraft()
	w.sendToTopics(d, body, w.some(topics, 1, 2))
}

func (w *walker) sendToTopics(d draft, body object, to []string) {
	body["topics"] = to
	if w.r.IntN(8) == 0 {
		body["deliverAt"] = soon()
	}
	b := w.broadcast(d, body, names)
	for _, name := range w.members(to...) {
		b.reach(name, w.user(name))
	}
	w.compareStatus(b)
}

func (w *walker) announce() {
	if len(w.announcements) == 100 { // the limit
		return
	}
	d, body := w.newDraftAbout(thing{}, "")
	delete(body, "fallback")

	// A copy ends with its announcement, and the model has no clock to compare that with an equal ttl.
	if d.groupKey != "" {
		d.ttl = 2*time.Hour + time.Duration(len(w.announcements))*time.Minute
		body["ttl"] = d.ttl.String()
	}

	d.expires, body["everyone"] = true, true // with or without a ttl
	b := w.broadcast(d, body, names[4:])     // the others stay erasable
	b.everyone, w.announcements = true, append(w.announcements, b)
	w.compareStatus(b)
}

func (w *walker) changeBroadcast() {
	if len(w.broadcasts) == 0 {
		return
	}
	b := pick(w, w.broadcasts[max(0, len(w.broadcasts)-6):]) // older ones have few copies left
	if len(w.announcements) > 0 && w.r.IntN(4) == 0 {
		b = pick(w, w.announcements)
	}
	switch path, message := "/broadcasts/"+b.id, w.newMessage(); {
	case w.r.IntN(3) == 0:
		w.call("DELETE", path, nil, nil)
		b.recalled = true
	case b.recalled:
		w.same("edit after a recall", w.send("PATCH", path, object{"message": messageOf(message)}).Status, http.StatusNotFound)
	default:
		w.call("PATCH", path, object{"message": messageOf(message)}, nil)
		b.message = message
	}
	if !b.everyone {
		for _, u := range w.users {
			u.follow(b)
		}
	}
	w.compareStatus(b)
}

// changeItem edits, recalls or reads one item.
func (w *walker) changeItem() {
	name := pick(w, names)
	u, ids := w.compareItems(name, filter{})
	if len(ids) == 0 {
		return
	}
	i := len(ids) - 1 - w.r.IntN(min(len(ids), 5))
	switch path := fmt.Sprint(pathOf(name), "/notifications/", ids[i]); w.r.IntN(3) {
	case 0:
		w.call("DELETE", path+"?only=group", nil, nil)
		u.items = slices.Delete(u.items, i, i+1)
	case 1:
		if it := u.items[i]; it.of == nil || !it.of.everyone { // the model does not track an announcement's revisions
			it.message = w.newMessage()
			w.call("PATCH", path, object{"message": messageOf(it.message)}, nil)
		}
	default:
		w.call("POST", pathOf(name)+"/inbox/state", object{"ids": ids[i : i+1], "read": true}, nil)
		u.items[i].read = true
	}
}

func (w *walker) newFilter() filter {
	f := filter{workspace: pick(w, workspaces), kinds: w.some(patterns, 0, 2)}
	if w.r.IntN(2) == 0 {
		f.about, f.ref = pick(w, abouts), pick(w, []string{"", pick(w, refs)})
	}

	return f
}

func (w *walker) markRead() {
	name, f := pick(w, names), w.newFilter()
	u, ids := w.compareItems(name, filter{})
	if len(ids) == 0 {
		return
	}
	body, n := object{"workspace": f.workspace, "about": f.about, "ref": f.ref}, len(ids)
	maps.DeleteFunc(body, func(_ string, value any) bool { return value == "" })
	if len(f.kinds) > 0 {
		body["kinds"] = f.kinds
	}
	if len(body) == 0 || w.r.IntN(2) == 0 {
		n = 1 + w.r.IntN(n)
		body["upTo"] = ids[n-1]
	}
	for _, it := range u.items[:n] {
		it.read = it.read || f.selects(it)
	}
	var got struct{ Unread int }
	w.call("POST", pathOf(name)+"/inbox/read", body, &got)
	w.same("unread", got.Unread, u.counts(filter{}).Unread)
}

// remove erases a user, or deletes a topic.
func (w *walker) remove() {
	// An erased user leaves an announcement's except, which the node learns at no known time.
	name := pick(w, names)
	if w.r.IntN(3) > 0 && !slices.ContainsFunc(w.announcements, func(b *broadcast) bool { return slices.Contains(b.except, name) }) {
		w.call("DELETE", pathOf(name), nil, nil)
		delete(w.users, name)
		// A replay no longer has the user's id in the scheduled id.
		w.keyed = slices.DeleteFunc(w.keyed, func(k keyed) bool { return k.first.Scheduled != "" && k.body["userId"] == name })
		if slices.Contains(watched, name) {
			w.reload(name)
		}
		return
	}
	topic := pick(w, topics)
	w.call("DELETE", "/topics/"+topic, nil, nil)
	for _, u := range w.users {
		delete(u.topics, topic)
	}
}

// compareStatus waits until the broadcast has ended.
func (w *walker) compareStatus(b *broadcast) {
	type status struct {
		State, Changing    string
		Delivered, Skipped int
	}
	if b.everyone {
		for _, name := range watched { // connected users get it without a request, but not at a known time
			w.compareItems(name, filter{})
		}
	}
	want := status{"done", "", b.delivered, b.skipped}
	if b.recalled {
		want.State = "recalled"
	}
	w.eventually("status of "+b.id, func() (any, any) {
		var got status
		w.call("GET", "/broadcasts/"+b.id, nil, &got)
		return got, want
	})
}

func (f filter) query() string {
	query := url.Values{"workspace": {f.workspace}, "kind": f.kinds}
	if f.about != "" {
		query.Set("about", f.about)
	}
	if f.ref != "" {
		query.Set("ref", f.ref)
	}

	return query.Encode()
}

// frame is an item as the gateway lists it.
type frame struct {
	Message                            struct{ Text string }
	Kind, Workspace, Broadcast, Action string
	About, Ref                         string
	Read, Quiet, Expires               bool
	Group                              struct {
		Key               string
		Count, ActorCount int
		Actors            []struct{ ID string }
	}
}

func (it *item) frame() frame {
	f := frame{Action: it.action, Kind: it.kind, Workspace: it.workspace, Broadcast: cmp.Or(it.of, &broadcast{}).id, Read: it.read,
		Quiet: it.quiet, Expires: it.expires, About: it.about, Ref: it.ref}
	f.Message.Text = it.message
	if it.groupKey == "" {
		return f
	}

	actors := it.actors()
	f.Group.Key = it.groupKey
	f.Group.Count, f.Group.ActorCount = len(it.earlier)+1, len(actors)
	for _, actor := range actors[:min(3, len(actors))] {
		f.Group.Actors = append(f.Group.Actors, struct{ ID string }{actor})
	}
	return f
}

// compareItems is a contact. It returns the ids of the selected items.
func (w *walker) compareItems(name string, f filter) (u *user, ids []int64) {
	u = w.contact(name)
	var got, want []frame
	for _, it := range u.items {
		if f.selects(it) {
			want = append(want, it.frame())
		}
	}
	for after := new(int64); after != nil; {
		var page struct {
			Items []struct {
				frame
				ID, ExpiresAt int64
				Read          *bool
			}
			Next   *int64
			Read   int64
			Unread int
		}
		w.call("GET", fmt.Sprintf("%s/inbox?after=%d&%s", pathOf(name), *after, f.query()), nil, &page)
		for _, it := range page.Items {
			if it.frame.Read = it.ID <= page.Read; it.Read != nil {
				it.frame.Read = *it.Read
			}
			it.Expires = it.ExpiresAt != 0
			got, ids = append(got, it.frame), append(ids, it.ID)
		}
		if after = page.Next; after == nil {
			w.same("items of "+name, got, want)
			w.same("unread of "+name, page.Unread, u.counts(filter{}).Unread)
		}
	}
	return u, ids
}

func (w *walker) compareUser(name string) {
	f := w.newFilter()
	var got counts
	counted := filter{workspace: f.workspace, kinds: f.kinds}
	w.call("GET", pathOf(name)+"/inbox/counts?"+counted.query()+"&"+url.Values{"about": abouts}.Encode(), nil, &got)
	w.same("counts of "+name, got, w.contact(name).counts(counted))
	w.compareItems(name, f)
	u, _ := w.compareItems(name, filter{})

	w.compareScheduled(name)
	w.compareTimeline(name)
	w.compareMutes(name)

	var stored struct{ Topics []string }
	w.call("GET", pathOf(name)+"/topics", nil, &stored)
	w.same("topics of "+name, stored.Topics, slices.DeleteFunc(slices.Sorted(maps.Keys(u.topics)), func(t string) bool { return !u.topics[t] }))

	w.compareChoices(pathOf(name)+"/preferences", &u.choices)
	for _, workspace := range workspaces[1:] {
		w.compareChoices(pathOf(name)+"/preferences/workspaces/"+workspace, u.in(workspace))
	}
}
