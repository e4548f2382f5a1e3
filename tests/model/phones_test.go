package model

import (
	"flag"
	"fmt"
	"math/rand/v2"
	"regexp"
	"slices"
	"sync"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/mobiletest"
)

var (
	people = flag.Int("model.people", 20, "users with phones, each with a sequence of their own")
	rounds = flag.Int("model.rounds", 3, "rounds of each user with phones; one takes a few seconds")
)

func TestPhonesFollowTheInbox_Race(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	var all sync.WaitGroup
	for n := range *people {
		all.Go(func() { // t.Parallel would allow only one for each CPU
			t.Run(fmt.Sprint("user", n), func(t *testing.T) {
				var owns []handset
				for i := range 3 {
					owns = append(owns, handsets[(3*n+i)%len(handsets)])
				}
				o := &owner{person: w.newPerson(t, fmt.Sprint("user", n), owns), r: rand.New(rand.NewPCG(*seed, uint64(n))), broken: map[string]bool{}}
				o.states, o.counts = make([]phoneState, len(owns)), []int{0}
				for range *rounds {
					o.round()
				}
			})
		})
	}
	all.Wait()
}

// owner is a person who acts at random. The inbox, which has a model of its own, tells what is unread.
type owner struct {
	*person
	r *rand.Rand

	posts  []*post
	unread []*post
	counts []int // the unread count after each change
	recent int   // the index in counts at which the previous round began
	states []phoneState
	broken map[string]bool // the rules that have been reported
}

// post is one publish.
type post struct {
	id     int64
	title  string
	item   *post  // the first of the posts that have replaced each other in the inbox
	series string // its group or collapse key, which outlasts an item that is read
	since  int    // the index in counts after it
	late   bool   // its push may have been under way when it was replaced or dismissed, and so arrive after a newer one
}

// sameSeries reports whether the pushes of two posts have the same place in a tray.
func (p *post) sameSeries(other *post) bool { return p.series != "" && p.series == other.series }

type phoneState struct {
	offline, wasOffline bool
	checked             int // events
}

// round publishes a burst and waits for the pushes. It then removes unread items, and waits for the badges.
func (o *owner) round() {
	began, first, start := len(o.counts)-1, len(o.posts), time.Now()
	for i := range o.phones {
		o.setOnline(i, o.r.IntN(4) > 0)
	}
	o.loseResponses()
	for range 1 + o.r.IntN(4) {
		if o.r.IntN(5) == 0 {
			o.dismiss()
		} else {
			o.publish()
		}
	}
	o.publish() // nothing changes until its push, whose badge therefore has only one right value
	fresh := slices.DeleteFunc(slices.Clone(o.unread), func(p *post) bool { return !slices.Contains(o.posts[first:], p) })
	for _, p := range o.posts[first:] { // on a slow machine, fallbacks become due during the burst
		p.late = time.Since(start) >= time.Second && !slices.Contains(fresh, p)
	}
	for _, p := range fresh {
		o.awaitSent(p.id)
	}
	o.check(fresh)

	o.loseResponses()
	for range o.r.IntN(3) {
		o.dismiss()
	}
	o.awaitBadges()
	o.check(nil)
	for i := range o.phones {
		o.setOnline(i, true)
	}
	o.check(nil)
	o.recent = began
}

func (o *owner) oneOf(values ...string) string { return values[o.r.IntN(len(values))] }

func (o *owner) setOnline(i int, online bool) {
	if s := &o.states[i]; s.offline == online {
		s.offline, s.wasOffline = !online, true
		o.trail = append(o.trail, fmt.Sprint(o.phones[i].handset, " is online: ", online))
		o.phones[i].model.SetOnline(online)
	}
}

func (o *owner) loseResponses() {
	for _, f := range o.phones {
		if o.r.IntN(4) == 0 {
			o.loseNextResponse(f)
		}
	}
}

func (o *owner) publish() {
	p := &post{title: fmt.Sprint("m", len(o.posts)), since: len(o.counts)}
	workspace := o.oneOf("acme", "acme", "globex")
	fields := object{"workspace": workspace, "urgency": o.oneOf("low", "normal", "high")}
	switch o.r.IntN(7) {
	case 0, 1:
		fields["group"] = object{"key": "a", "actor": object{"id": o.oneOf("Ana", "Bo")}}
		p.series = "group in " + workspace
	case 2, 3:
		key := o.oneOf("a", "group:a") // neither is the group
		fields["collapseKey"] = key
		p.series = key + " in " + workspace
	case 4, 5:
		fields["fallback"] = fallback(1)
	}
	p.id, p.item = o.notify(object{"title": p.title}, fields), p
	o.posts = append(o.posts, p)
	before := o.unread
	o.readInbox()
	for _, old := range before {
		if !slices.Contains(o.unread, old) {
			p.item = old.item
		}
	}
}

// dismiss reads, archives or recalls an unread item, or reads all.
func (o *owner) dismiss() {
	if len(o.unread) == 0 {
		return
	}
	switch id, how := o.unread[o.r.IntN(len(o.unread))].id, o.oneOf("read", "read", "archived", "recall", "all"); how {
	case "recall":
		o.asBackend("DELETE", o.notification(id)+"?only=group", nil)
	case "all":
		o.asUser("POST", "/inbox/read", object{"upTo": o.unread[len(o.unread)-1].id})
	default:
		o.asUser("POST", "/inbox/state", object{"ids": []int64{id}, how: true})
	}
	o.readInbox()
}

func (o *owner) readInbox() {
	type listed struct{ ID int64 }
	var page struct {
		Items  []listed
		Unread int
	}
	o.asUser("GET", "/inbox?unread=true&limit=100", nil).Decode(o.t, &page)
	if len(page.Items) != page.Unread {
		o.t.Fatalf("the inbox lists %d of %d unread items", len(page.Items), page.Unread)
	}
	o.unread = slices.DeleteFunc(slices.Clone(o.posts), func(p *post) bool { return !slices.Contains(page.Items, listed{p.id}) })
	o.counts = append(o.counts, page.Unread)
}

// The rules for what a person sees.
const (
	shownOnce    = "no item shows twice"
	ownState     = "a push is replaced only by a newer state of its own"
	settledBadge = "a settled badge is at most the unread count"
	exactBadge   = "a push sets the badge to the unread count"
	alertKept    = "a badge never displaces an unread alert"
	launcherSum  = "the launcher counts what the pushes stand for"
	noEmpty      = "only a known iPhone gets a push without text"
	nothingLost  = "an online phone shows every new item"
)

// hold reports the first breach of each rule.
func (o *owner) hold(rule string, ok bool, f phone, format string, args ...any) {
	o.t.Helper()
	if !ok && !o.broken[rule] {
		o.broken[rule] = true
		o.t.Errorf("%s: on %v, %s", rule, f.handset, fmt.Sprintf(format, args...))
	}
}

// awaitBadges also waits for the pushes to offline phones, because those could displace an alert.
func (o *owner) awaitBadges() {
	for i, f := range o.phones {
		if !f.knownIPhone() || o.broken[settledBadge] {
			continue
		}
		var badge int
		settled := await.Within(2*time.Minute, func() bool {
			if badge = f.model.Screen().Badge; o.states[i].wasOffline {
				pushes := o.services[f.service].To(f.token)
				badge = pushes[len(pushes)-1].Badge
			}
			return badge <= len(o.unread)
		})
		o.hold(settledBadge, settled, f, "it stays at %d with %d unread", badge, len(o.unread))
	}
}

var postTitle = regexp.MustCompile(`\bm\d+\b`)

// named returns the posts that a person reads in a push, oldest first. A digest has several.
func (o *owner) named(title, text string) []*post {
	titles := postTitle.FindAllString(title+"\n"+text, -1)
	posts := slices.DeleteFunc(slices.Clone(o.posts), func(p *post) bool { return !slices.Contains(titles, p.title) })
	if len(posts) == 0 {
		o.t.Fatalf("a push names no notification: %q, %q", title, text)
	}
	return posts
}

func (o *owner) isUnread(p *post) bool {
	return slices.ContainsFunc(o.unread, func(u *post) bool { return u.item == p.item })
}

// check applies the rules to all phones. Those that are online must show the fresh posts.
func (o *owner) check(fresh []*post) {
	for i, f := range o.phones {
		screen, state := f.model.Screen(), &o.states[i]
		for _, e := range screen.Events[state.checked:] {
			o.checkEvent(f, e)
		}
		state.checked = len(screen.Events)
		shown := o.checkTray(f, screen)
		for _, p := range fresh {
			overtaken := slices.ContainsFunc(shown, func(old *post) bool { return old.late && old.sameSeries(p) })
			o.hold(nothingLost, state.offline || overtaken || slices.Contains(shown, p), f, "%s is missing", p.title)
		}
		for _, d := range screen.Displaced {
			o.hold(alertKept, !d.ByBadge || !slices.ContainsFunc(o.named(d.Title, d.Text), o.isUnread), f, "%s is lost", d.Title)
		}
	}
}

func (o *owner) checkEvent(f phone, e mobiletest.Event) {
	since := o.recent
	if e.Shown == nil {
		o.hold(noEmpty, f.knownIPhone(), f, "a push shows nothing")
	} else {
		posts := o.named(e.Shown.Title, e.Shown.Text)
		since = posts[len(posts)-1].since
		if e.Replaced != nil {
			o.hold(ownState, o.continues(posts, o.named(e.Replaced.Title, e.Replaced.Text)), f, "%s replaces %s", e.Shown.Title, e.Replaced.Title)
		}
	}
	if f.platform == ios { // the count may have changed while the push was on its way
		o.hold(exactBadge, slices.Contains(o.counts[since:], e.Badge), f, "it is %d, and the counts were %v", e.Badge, o.counts[since:])
	}
}

// continues reports whether a push may take the place of an earlier one. A digest's retry has some of the same posts.
func (o *owner) continues(later, earlier []*post) bool {
	return slices.ContainsFunc(earlier, func(old *post) bool {
		return slices.ContainsFunc(later, func(p *post) bool {
			return p.since >= old.since && (p.item == old.item || p.sameSeries(old) && !o.isUnread(old)) || p.late && p.sameSeries(old)
		})
	})
}

// checkTray returns the posts in the tray.
func (o *owner) checkTray(f phone, screen mobiletest.Screen) (shown []*post) {
	for _, n := range screen.Tray {
		for _, p := range o.named(n.Title, n.Text) {
			twice := slices.ContainsFunc(shown, func(other *post) bool { return other.item == p.item })
			o.hold(shownOnce, !twice, f, "the item of %s does", p.title)
			shown = append(shown, p)
		}
	}
	want := len(shown)
	takenForIPhone := f.service == "expo" && f.old // Expo has one field for both platforms' numbers
	o.hold(launcherSum, f.platform == ios || takenForIPhone || screen.Badge == want, f, "it shows %d for %d", screen.Badge, want)
	return shown
}
