package model

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"

	"herald/internal/testing/mobiletest"
)

// scene is something that happens to a person who has every kind of phone.
type scene struct {
	name  string
	act   func(*person)
	views []view
}

// view is what some of the phones then show.
type view struct {
	on   func(handset) bool
	see  func(mobiletest.Screen) string
	want string
}

func anyPhone(handset) bool     { return true }
func anyAndroid(h handset) bool { return h.platform == android }
func anyIPhone(h handset) bool  { return h.platform == ios }
func newAndroid(h handset) bool { return anyAndroid(h) && !h.old }
func newIPhone(h handset) bool  { return anyIPhone(h) && !h.old }
func oldIPhone(h handset) bool  { return anyIPhone(h) && h.old }
func oldPhone(h handset) bool   { return h.old }

// canCount is false for an Android phone that has registered through Expo without its platform: Expo has one
// field for an iPhone's total and for the number of one Android notification.
func canCount(h handset) bool { return anyIPhone(h) || !h.old || h.service != "expo" }

func icon(s mobiletest.Screen) string { return fmt.Sprint(s.Badge) }

// each describes the notifications in the tray, in alphabetical order.
func each(describe func(mobiletest.Notification) string) func(mobiletest.Screen) string {
	return func(s mobiletest.Screen) string {
		var all []string
		for _, n := range s.Tray {
			all = append(all, describe(n))
		}
		slices.Sort(all)
		return strings.Join(all, "; ")
	}
}

var (
	titles  = each(func(n mobiletest.Notification) string { return n.Title })
	texts   = each(func(n mobiletest.Notification) string { return n.Text })
	channel = each(func(n mobiletest.Notification) string { return n.Channel })
	alerts  = each(func(n mobiletest.Notification) string {
		return fmt.Sprintf("%s: sound %q, banner %t", n.Title, n.Sound, n.Banner)
	})
	actors = each(func(n mobiletest.Notification) string {
		var group struct{ Actors []struct{ Name string } }
		text, _ := n.Tap["group"].(string)
		_ = json.Unmarshal([]byte(text), &group) // else there are no actors
		return fmt.Sprint(group.Actors)
	})
)

// tap shows some of what a tap hands to the app, as JSON.
func tap(names ...string) func(mobiletest.Screen) string {
	return each(func(n mobiletest.Notification) string {
		var values []any
		for _, name := range names {
			values = append(values, n.Tap[name])
		}
		text, _ := json.Marshal(values) // they were JSON
		return string(text)
	})
}

func titled(title string) object { return object{"title": title} }

// sends publishes notifications, each after the previous one's pushes. Each has the fields of a publish.
func sends(notifications ...object) func(*person) {
	return func(p *person) {
		for _, fields := range notifications {
			p.awaitSent(p.notify(titled("Hi"), fields))
		}
	}
}

func withPush(push object) object { return object{"message": object{"title": "Hi", "push": push}} }

func likedBy(name string) object {
	return object{"message": titled("liked your post"), "group": object{"key": "post", "actor": object{"id": name, "name": name}}}
}

func urgencies(p *person) {
	for _, urgency := range []string{"low", "normal", "high"} {
		defer p.awaitSent(p.notify(titled(urgency), object{"urgency": urgency}))
	}
}

var scenes = []scene{
	{"five notifications count as five", sends(nil, nil, nil, nil, nil), []view{{canCount, icon, "5"}}},
	{"a group counts as one", sends(likedBy("Ana"), likedBy("Bo")), []view{{anyPhone, icon, "1"}, {anyPhone, titles, "Bo and Ana"}, {anyPhone, texts, "liked your post"}}},
	{"digests count their items", func(p *person) {
		sends(nil)(p)
		for range 3 {
			defer p.awaitSent(p.notify(titled("Hi"), object{"fallback": fallback(1)}))
		}
	}, []view{{canCount, icon, "4"}}},
	{"urgency decides on sound and banner", urgencies, []view{
		{newAndroid, alerts, `high: sound "default", banner true; low: sound "", banner false; normal: sound "default", banner false`},
		{newIPhone, alerts, `high: sound "chime.caf", banner true; low: sound "", banner false; normal: sound "chime.caf", banner true`},
		{oldIPhone, alerts, `high: sound "default", banner true; low: sound "", banner false; normal: sound "default", banner true`},
		{oldPhone, titles, "high; low; normal"},
	}},
	{"a retry replaces its first attempt", func(p *person) {
		for _, f := range p.phones {
			p.loseNextResponse(f)
		}
		sends(nil)(p)
	}, []view{{anyPhone, titles, "Hi"}, {anyPhone, icon, "1"}}},
	{"different items do not replace each other", sends(
		object{"message": titled("a"), "group": object{"key": "post"}, "workspace": "acme"},
		object{"message": titled("b"), "group": object{"key": "post"}, "workspace": "globex"},
		object{"message": titled("c"), "collapseKey": "group:post"},
		object{"message": titled("d"), "group": object{"key": "post"}, "workspace": "acme", "kind": "mention"},
	), []view{{anyPhone, titles, "a; b; c; d"}}},
	{"a tap opens the link", sends(object{"kind": "order", "message": object{"title": "Hi", "url": "/orders/7"}}),
		[]view{{anyPhone, tap("kind", "url"), `["order","/orders/7"]`}}},
	{"a group has its actors", sends(likedBy("Ana"), likedBy("Bo")), []view{{anyPhone, actors, "[{Bo} {Ana}]"}}},
	{"the app gets its data as strings", sends(withPush(object{"data": object{"orderId": "7", "parcels": 2, "paid": true}})),
		[]view{{anyPhone, tap("orderId", "parcels", "paid"), `["7","2","true"]`}}},
	{"a reserved key is left out", sends(withPush(object{"data": object{"orderId": "7", "url": "/other", "from": "a", "aps": "b", "body": "{}"}})),
		[]view{{anyPhone, tap("orderId", "url", "from", "aps"), `["7",null,null,null]`}}},
	{"a long text leaves the data whole", sends(object{"message": object{
		"title": "Hi", "text": strings.Repeat("long ", 1000), "push": object{"data": object{"note": strings.Repeat("n", 1000)}},
	}}), []view{{anyPhone, tap("note"), `["` + strings.Repeat("n", 1000) + `"]`}}},
	{"the message's sound wins", sends(withPush(object{"sound": "parcel.caf"})), []view{{anyIPhone, alerts, `Hi: sound "parcel.caf", banner true`}}},
	{"a message can be silent", sends(withPush(object{"sound": false})), []view{{anyIPhone, alerts, `Hi: sound "", banner true`}}},
	{"the message's channel wins", sends(withPush(object{"androidChannel": "orders"})), []view{{newAndroid, channel, "orders"}}},
}

func TestWhatThePersonSees_Race(t *testing.T) {
	t.Parallel()
	w := newTown(t)
	var all sync.WaitGroup
	for n, s := range scenes {
		all.Go(func() { // t.Parallel would allow only one for each CPU
			t.Run(s.name, func(t *testing.T) {
				p := w.newPerson(t, fmt.Sprint("user", n), handsets)
				s.act(p)
				for _, v := range s.views {
					for _, f := range p.phones {
						if got := v.see(f.model.Screen()); v.on(f.handset) && got != v.want {
							t.Errorf("%v: got %.200s, want %.200s", f.handset, got, v.want)
						}
					}
				}
			})
		})
	}
	all.Wait()
}
