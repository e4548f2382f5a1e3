package fallback

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/delivery"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/queue/delayed"
	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

// event is one of alice's group, with the entry that its fallback would have.
type event struct {
	id    notify.ID
	entry delayed.Entry
}

// event publishes one. options are those of its fallback, by default unless it is read and via the pager; "" for none.
func (o *office) event(text, urgency, options string) event {
	o.Helper()
	fields := fmt.Sprintf(`"group":{"key":"g"},"urgency":%q`, urgency)
	if options == "" {
		return event{id: o.publish("alice", text, fields)}
	}
	for _, field := range []string{`"unless":"read"`, `"via":["pager"]`} {
		if !strings.Contains(options, field[:5]) {
			options += "," + field
		}
	}
	fields += `,"fallback":{` + options + `}`
	r, err := notify.ParseRequest([]byte(`{"userId":"alice","message":1,` + fields + `}`))
	o.must(err)
	id := o.publish("alice", text, fields)
	return event{id, delayed.Entry{UserID: "alice", Text: fmt.Sprint(string(r.Fallback.AppendCode(nil, r.Urgency)), via.GroupMark, " ", id)}}
}

// sends handles an entry, and expects the pager to get "<message> <urgency>". It returns the entry that follows.
func (o *office) sends(e delayed.Entry, want ...string) delayed.Entry {
	o.Helper()
	next := append(o.f.handle(o.Context(), e), delayed.Next{})
	var got []string
	for _, m := range o.pager.take() {
		if m.Digest == nil {
			m.Digest = &delivery.Digest{Frames: []string{m.Frame}}
		}
		got = append(got, listing(m)+" "+m.Urgency.String())
	}
	if !slices.Equal(got, want) {
		o.Fatalf("%q has sent %q, want %q", e.Text, got, want)
	}
	if postponed := takePostponed(o.T, o.f); len(postponed) > 0 {
		return postponed[0]
	}
	e.Text = next[0].Text
	return e
}

func (o *office) recall(e event) {
	o.Helper()
	_, err := o.b.RecallEvent(o.Context(), "alice", e.id)
	o.must(err)
}

// Time does not pass in these scenes, so their delays are far apart.
const inAnHour, inADay, inAWeek = `"after":"1h"`, `"after":"24h"`, `"after":"168h"`

var groupScenes = map[string]func(o *office){
	"sooner": func(o *office) {
		first, second := o.event("one", "normal", inADay), o.event("two", "high", inAnHour)
		o.sends(second.entry, "two high")
		o.sends(second.entry) // after a crash
		o.event("three", "normal", "")
		o.sends(first.entry)
		o.sends(o.event("four", "low", inADay).entry, "four low")
	},
	"sooner but low": func(o *office) {
		o.event("one", "high", inADay)
		o.sends(o.event("two", "low", inAnHour).entry, "two high")
	},
	"later but urgent": func(o *office) {
		o.quiet = true
		first, second := o.event("one", "low", inAnHour), o.event("two", "high", inADay)
		o.event("three", "low", "")
		o.sends(first.entry, "three high")
		o.sends(second.entry)
	},
	"no fallback at first": func(o *office) {
		o.event("one", "high", "")
		second := o.event("two", "low", inAnHour)
		o.event("three", "normal", "")
		o.sends(second.entry, "three normal")
	},
	"recalled": func(o *office) {
		first, second, third := o.event("one", "normal", inAWeek), o.event("two", "high", inADay), o.event("three", "high", inAnHour)
		o.recall(second)
		o.recall(third)
		o.sends(third.entry)
		o.sends(second.entry)
		o.sends(first.entry, "one normal")
	},
	"recalled while it waits": func(o *office) {
		first, second := o.event("one", "normal", inADay), o.event("two", "normal", inAnHour)
		o.quiet = true
		a, b := o.sends(second.entry), o.sends(first.entry)
		o.recall(second)
		o.quiet = false
		o.sends(a)
		o.sends(b, "one normal")
	},
	"other channels": func(o *office) {
		first, second := o.event("one", "normal", inADay), o.event("two", "normal", inAnHour+`,"via":["webhook"]`)
		o.sends(second.entry)
		o.sends(first.entry, "two normal")
		if got := o.hook.take(); len(got) != 1 {
			o.Errorf("the backend got %+v", got)
		}
	},
	"a waiting message is not postponed": func(o *office) {
		o.quiet = true
		waiting := o.sends(o.event("one", "normal", inAnHour).entry)
		second := o.event("two", "low", inADay)
		o.quiet = false
		o.sends(waiting, "two normal")
		o.sends(second.entry)
		o.expectReceipt(second.id, ":sent")
	},
	"two entries at once": func(o *office) {
		first, second := o.event("one", "normal", inADay), o.event("two", "normal", inAnHour)
		var again []delayed.Next
		o.pager.respond = func(delivery.Message) ([]delivery.Outcome, error) {
			again = o.f.handle(o.Context(), first.entry)
			return []delivery.Outcome{{Result: delivery.Retry}}, nil
		}
		retry := o.sends(second.entry, "two normal")
		if o.pager.respond = nil; len(again) != 1 {
			o.Fatalf("the other entry goes on as %v", again)
		}
		o.sends(first.entry, "two normal")
		o.sends(retry)
	},
	"sent by release 0.4.0": func(o *office) {
		first, second := o.event("one", "normal", inADay), o.event("two", "normal", inAnHour)
		for _, planner := range []notify.ID{first.id, second.id} {
			if g, err := o.b.Boxes().FollowGroup(o.Context(), "alice", planner); err != nil || g.ID != second.id {
				o.Fatalf("%d leads to %d, want %d; %v", planner, g.ID, second.id, err)
			}
		}
		o.must(o.b.Boxes().Reached(o.Context(), "alice", second.id, inbox.Delivery{Channel: "pager", Outcome: inbox.DeliverySent}))
		o.dropNotes() // that release wrote none
		o.sends(first.entry)
	},
	"no digest": func(o *office) {
		first, second := o.event("one", "normal", inAnHour+`,"digest":"48h"`), o.event("two", "normal", inADay)
		o.sends(first.entry)
		o.sends(second.entry, "two normal")
		o.sends(o.timer())
	},
	"a shorter digest": func(o *office) {
		first, second := o.event("one", "high", inAnHour+`,"digest":"48h"`), o.event("two", "low", inADay+`,"digest":"1h"`)
		o.sends(first.entry)
		late := o.timer()
		o.sends(second.entry)
		soon := o.timer()
		if soon.Added >= late.Added {
			o.Fatalf("%+v is not before %+v", soon, late)
		}
		o.sends(soon, "two high")
		o.sends(late)
	},
	"a digest keeps its urgency": func(o *office) {
		o.sends(o.event("one", "high", inAnHour+`,"digest":"1h"`).entry)
		o.event("two", "low", "")
		o.sends(o.event("three", "low", inAnHour+`,"digest":"1h"`).entry)
		fourth := o.event("four", "low", inAnHour)
		o.sends(o.timer(), "four high")
		o.sends(fourth.entry)
	},
	"a digest outlasts a recall": func(o *office) {
		first, second := o.event("one", "normal", inAnHour+`,"digest":"48h"`), o.event("two", "normal", inADay)
		o.sends(first.entry)
		o.recall(second)
		o.sends(second.entry)
		o.sends(o.timer(), "one normal")
	},
	"bounded": func(o *office) {
		var last event
		for range 40 {
			last = o.event("x", "normal", inAnHour)
			o.sends(last.entry, "x normal")
		}
		stored := func() (n int) {
			for _, member := range o.rdb.ZRange(o.Context(), redisx.UserKey("alice", "changes"), 0, -1).Val() {
				if member[0] == '1' && member[1] != 'f' { // traces have their own limit
					n++
				}
			}
			return n
		}
		before := stored()
		_, err := o.b.Boxes().Recall(o.Context(), "alice", last.id)
		if o.must(err); before != 33 || stored() != 0 {
			o.Errorf("%d members, and %d after a recall", before, stored())
		}
	},
}

func TestALaterEventBringsAGroupsMessageForward(t *testing.T) {
	inOffices(t, func(o *office) {
		for name, scene := range groupScenes {
			o.Run(name, func(t *testing.T) {
				fresh := newOffice(t, o.rdb)
				fresh.must(o.rdb.FlushAll(t.Context()).Err())
				scene(fresh)
			})
		}
	})
}

func TestAnUrgentEventEndsTheWaitOfItsGroupsMessage(t *testing.T) {
	t.Parallel()
	test := func(t *testing.T, rdb redis.UniversalClient) {
		o, now := newOffice(t, rdb), time.Now().UTC()
		const group = `"group":{"key":"g"},`
		users := map[string]string{"digest": pagerDigest, "queued": byPager, "quiet": byPager}
		for user, fallback := range users {
			if user != "queued" {
				o.prefer(user, fmt.Sprintf(`{"quietHours":{"from":%q,"to":%q,"timezone":"UTC"}}`, now.Add(-time.Hour).Format("15:04"), now.Add(time.Hour).Format("15:04")))
			}
			if user == "quiet" { // another kind has the group's plain collapse key
				o.publish(user, "zero", group+`"kind":"other"`)
			}
			o.publish(user, "one", group+fallback)
		}
		o.publish("other", "x", byPager)
		o.handOver(2)
		await.True(t, "quiet hours to hold two back", func() bool {
			return rdb.Exists(t.Context(), o.f.postponed[delivery.MainPartition].key("quiet")).Val()+rdb.Exists(t.Context(), o.f.postponed[delivery.MainPartition].key("digest")).Val() == 2
		})
		for user := range users {
			o.publish(user, "two", group+`"urgency":"high","fallback":{"after":"1h","via":["pager"]}`)
		}
		f := o.run(o.node(Deps{}))
		await.True(t, "three entries of the first rank", func() bool {
			f.Notice()
			return rdb.ZCount(t.Context(), "delivery1:{pager}:items", "0", "(1").Val() == 3
		})
		o.run(o.node(Deps{}, narrow{o.pager, delivery.Limits{Concurrent: 1}}))
		await.True(t, "the queue to empty", func() bool { return o.queued("pager") == 0 })
		got := o.pager.await(t, 4)
		if slices.Sort(got[:3]); !slices.Equal(got, []string{"digest", "queued", "quiet", "other"}) {
			t.Errorf("sent to %q", got)
		}
	}
	t.Run("redis", func(t *testing.T) { t.Parallel(); test(t, redistest.Start(t).Client()) })
	t.Run("cluster", func(t *testing.T) { t.Parallel(); test(t, redistest.StartCluster(t, 3, false).Client()) })
}
