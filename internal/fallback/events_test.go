package fallback

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"herald/internal/delivery"
	"herald/internal/inbox"
	"herald/internal/notify"
	"herald/internal/notify/via"
	"herald/internal/queue/delayed"
	"herald/internal/redis/redisx"
)

// eventOf publishes an event of alice's group, whose actor has the name of its text. options are as for event.
func (o *office) eventOf(kind, text, options string, more ...string) event {
	o.Helper()

	fields := fmt.Sprintf(`"about":"issue","ref":%q,"group":{"key":"g","actor":{"id":%[1]q}}`, text)
	if kind != "" {
		fields += fmt.Sprintf(`,"kind":%q`, kind)
	}
	fields += strings.Join(more, "")
	if options == "" {
		return event{id: o.publish("alice", text, fields)}
	}

	if !strings.Contains(options, `"via"`) {
		options += `,"via":["pager"]`
	}
	fields += `,"fallback":{` + options + `}`

	r, err := notify.ParseRequest([]byte(`{"userId":"alice","message":1,` + fields + `}`))
	o.must(err)
	id := o.publish("alice", text, fields)
	code := string(r.Fallback.AppendCode(nil, r.Urgency))

	return event{id, delayed.Entry{UserID: "alice", Text: fmt.Sprint(code, via.GroupMark, " ", id)}}
}

func (o *office) comments(n int) (list []event) {
	o.Helper()

	for i := range n {
		list = append(list, o.eventOf("comment", fmt.Sprint("c", i), inAnHour))
	}

	return list
}

// shows handles an entry, and expects the pager to get one message: its texts, newest first, its count and its actors.
// Without want it expects none.
func (o *office) shows(e delayed.Entry, want string) {
	o.Helper()

	o.f.handle(o.Context(), e)

	var got []string
	for _, m := range o.pager.take() {
		got = append(got, describeGroup(m))
	}
	if strings.Join(got, "; ") != want {
		o.Fatalf("%q has sent %q, want %q", e.Text, got, want)
	}
}

func describeGroup(m delivery.Message) string {
	type frame struct {
		ID      notify.ID
		Message string
		Group   struct {
			Count, ActorCount int
			Actors            []notify.Actor
		}
	}

	var newest frame
	_ = json.Unmarshal([]byte(m.Frame), &newest)
	words := []string{newest.Message}

	for _, e := range m.Groups.Earlier[0] {
		var earlier frame
		_ = json.Unmarshal([]byte(e.Frame), &earlier)
		words = append(words, earlier.Message)
	}

	words = append(words, fmt.Sprintf("(%d by %d:", newest.Group.Count, newest.Group.ActorCount))
	for _, actor := range newest.Group.Actors {
		words = append(words, actor.ID)
	}
	if newest.ID != m.ID {
		words = append(words, "with another id")
	}

	return strings.Join(words, " ") + ")"
}

func (o *office) acknowledge(upTo notify.ID) {
	o.Helper()
	_, err := o.b.Boxes().AcknowledgeRange(o.Context(), "alice", "token", notify.Ack{UpTo: upTo})
	o.must(err)
}

// dropNotes leaves only the ids in the list of a group's events.
func (o *office) dropNotes() {
	o.rewriteNotes(func(notes string) string {
		return strings.Join(regexp.MustCompile(`[h+-]\d{13}`).FindAllString(notes, -1), "")
	})
}

func (o *office) rewriteNotes(rewrite func(string) string) {
	key := redisx.UserKey("alice", "changes")
	for _, z := range o.rdb.ZRangeWithScores(o.Context(), key, 0, -1).Val() {
		if member := fmt.Sprint(z.Member); strings.HasPrefix(member, "h") {
			o.must(o.rdb.ZRem(o.Context(), key, member).Err())
			z.Member = rewrite(member)
			o.must(o.rdb.ZAdd(o.Context(), key, z).Err())
		}
	}
}

const noComments = `{"channels":{"comment":{"pager":false}}}`

var eventScenes = map[string]func(o *office){
	"an excused event follows": func(o *office) {
		o.prefer("alice", noComments)
		mention, comment := o.eventOf("mention", "m", inAnHour), o.eventOf("comment", "c", inAnHour)
		o.shows(mention.entry, "m (1 by 1: m)")
		o.shows(comment.entry, "")
		o.expectReceipt(comment.id, "*:turned_off")
	},
	"an excused event came first": func(o *office) {
		o.prefer("alice", noComments)
		comment, mention := o.eventOf("comment", "c", inAnHour), o.eventOf("mention", "m", inAnHour)
		o.shows(comment.entry, "")
		o.shows(mention.entry, "m (1 by 1: m)")
	},
	"however many follow": func(o *office) {
		o.prefer("alice", noComments)
		o.comments(3)
		mention := o.eventOf("mention", "m", inADay)
		for range 40 { // each is a planner
			o.shows(o.comments(1)[0].entry, "")
		}
		o.shows(mention.entry, "m (1 by 1: m)")
	},
	"among events that are wanted": func(o *office) {
		first := o.comments(1)[0]
		mention := o.eventOf("mention", "m", inADay)
		o.comments(8)
		o.shows(first.entry, "c7 c6 c5 c4 c3 c2 m c0 (10 by 9: c7 c6 c5)")
		o.shows(mention.entry, "")
	},
	"one kind lists its last six": func(o *office) {
		o.shows(o.comments(9)[0].entry, "c8 c7 c6 c5 c4 c3 (9 by 9: c8 c7 c6)")
	},
	"the oldest of its kind is acknowledged": func(o *office) {
		o.prefer("alice", noComments)
		first := o.eventOf("mention", "m1", inAnHour)
		o.acknowledge(first.id)
		o.eventOf("mention", "m2", inAnHour)
		o.eventOf("mention", "m3", inAnHour)
		o.comments(7)
		first.entry.Age = time.Hour + time.Minute
		o.shows(first.entry, "m3 m2 (2 by 2: m3 m2)")
	},
	"a frequent kind is counted": func(o *office) {
		o.prefer("alice", noComments)
		first := o.eventOf("mention", "m0", inAnHour)
		for i := 1; i < 9; i++ {
			o.eventOf("mention", fmt.Sprint("m", i), inAnHour)
		}
		o.comments(7)
		o.shows(first.entry, "m8 m7 m6 m0 (9 by 9: m8 m7 m6)")
	},
	"events that were seen are not counted": func(o *office) {
		const unlessSeen = inAnHour + `,"unless":"seen"`
		first := o.eventOf("comment", "c", unlessSeen)
		last := first
		for i := range 10 {
			last = o.eventOf("comment", fmt.Sprint("c", i), unlessSeen)
		}
		_, err := o.b.Boxes().Apply(o.Context(), inbox.Change{UserID: "alice", Kind: inbox.SeenUpTo, UpTo: last.id})
		o.must(err)
		o.eventOf("comment", "new", unlessSeen)
		o.shows(first.entry, "new (1 by 1: new)")
	},
	"forgotten events of an excused kind are not counted": func(o *office) {
		o.prefer("alice", noComments)
		first := o.eventOf("mention", "m", inAnHour)
		o.eventOf("comment", "c", "")
		for range 6 {
			o.eventOf("mention", "m", inAnHour)
		}
		o.shows(first.entry, "m m m m m m (7 by 1: m)")
	},
	"a forgotten event that is recalled is not counted": func(o *office) {
		o.prefer("alice", noComments)
		o.comments(9)
		first := o.eventOf("mention", "m", inAnHour)
		o.eventOf("mention", "gone", inAnHour)
		for range 7 {
			o.eventOf("mention", "m", inAnHour)
		}

		found, err := o.b.Boxes().Find(o.Context(), "alice", &notify.Selection{About: "issue", Ref: "gone"}, time.Now().Add(time.Hour))
		o.must(err)
		_, err = o.b.RecallFromGroup(o.Context(), "alice", found.Matches[0].ID, found.Matches[0].Origin)
		o.must(err)
		o.shows(first.entry, "m m m m m m (8 by 1: m)")
	},
	"an ack of a recalled event": func(o *office) {
		mention, comment := o.eventOf("mention", "m", inAnHour), o.eventOf("comment", "c", "")
		_, err := o.b.Boxes().AcknowledgeRange(o.Context(), "alice", "token", notify.Ack{After: mention.id, UpTo: comment.id})
		o.must(err)
		o.recall(comment)
		o.shows(mention.entry, "m (1 by 1: m)")
	},
	"a retry that succeeds ends the events": func(o *office) {
		mention, comment := o.eventOf("mention", "m", inAnHour), o.eventOf("comment", "c", inADay)
		o.pager.respond = func(delivery.Message) ([]delivery.Outcome, error) {
			return []delivery.Outcome{{Receiver: "phone", Result: delivery.Retry}}, nil
		}
		retry := o.sends(mention.entry, "c normal")
		o.pager.respond = nil
		o.shows(retry, "c m (2 by 2: c m)")
		o.shows(comment.entry, "")
	},
	"release 0.7.0 has dropped the notes": func(o *office) {
		o.eventOf("comment", "c", "")
		mention := o.eventOf("mention", "m", inAnHour)
		o.dropNotes()
		for range 7 {
			o.eventOf("comment", "c", "")
		}
		o.prefer("alice", noComments)
		o.shows(mention.entry, "m (1 by 1: m)")
	},
	"a digest and an entry at once": func(o *office) {
		o.shows(o.eventOf("comment", "c", inAnHour+`,"digest":"1h"`).entry, "")
		mention, timer := o.eventOf("mention", "m", inAnHour), o.timer()
		o.pager.respond = func(delivery.Message) ([]delivery.Outcome, error) {
			o.pager.respond = nil
			o.f.handle(o.Context(), mention.entry)
			return []delivery.Outcome{{Result: delivery.Sent}}, nil
		}
		o.shows(timer, "m c (2 by 2: m c)")
		o.shows(mention.entry, "")
	},
	"the oldest of its kind was skipped": func(o *office) {
		o.prefer("alice", noComments)
		o.comments(1)
		first := o.eventOf("mention", "m1", inAnHour)
		o.acknowledge(first.id)
		o.shows(first.entry, "")
		second := o.eventOf("mention", "m2", inAnHour)
		o.eventOf("mention", "m3", inAnHour)
		o.comments(7)
		o.shows(second.entry, "m3 m2 (2 by 2: m3 m2)")
	},
	"a held event is edited and recalled": func(o *office) {
		o.prefer("alice", noComments)
		o.comments(1)
		mention, assignment := o.eventOf("mention", "m", inAnHour), o.eventOf("assignment", "a", inAnHour)
		o.comments(7)
		_, _, err := o.b.Boxes().UpdateMessage(o.Context(), "alice", mention.id, []byte(`"edited"`))
		o.must(err)
		o.recall(assignment)
		o.shows(assignment.entry, "")
		o.shows(mention.entry, "edited (1 by 1: m)")
	},
	"each has its own unless": func(o *office) {
		first, second := o.eventOf("a", "one", inAnHour), o.eventOf("b", "two", inADay+`,"unless":"read"`)
		o.acknowledge(second.id)
		o.shows(first.entry, "")
		o.shows(second.entry, "two (1 by 1: two)")
	},
	"each has its own channels": func(o *office) {
		first, second := o.eventOf("a", "one", inAnHour+`,"via":["webhook"]`), o.eventOf("a", "two", inADay)
		o.shows(first.entry, "")
		o.shows(second.entry, "two one (2 by 2: two one)")
	},
	"a kind is turned on again in time": func(o *office) {
		o.prefer("alice", noComments)
		comment, mention := o.eventOf("comment", "c", inADay), o.eventOf("mention", "m", inAnHour)
		o.shows(mention.entry, "m (1 by 1: m)")
		o.prefer("alice", `{}`)
		o.shows(comment.entry, "m c (2 by 2: m c)")
		o.shows(comment.entry, "")
	},
	"an excused event is not urgent": func(o *office) {
		o.prefer("alice", noComments)
		o.quiet = true
		mention := o.eventOf("mention", "m", inAnHour)
		o.eventOf("comment", "c", inADay, `,"urgency":"high"`)
		o.shows(mention.entry, "")
	},
	"in a digest": func(o *office) {
		o.prefer("alice", noComments)
		o.shows(o.eventOf("mention", "m", inAnHour+`,"digest":"1h"`).entry, "")
		o.comments(7)
		o.shows(o.timer(), "m (1 by 1: m)")
	},
	"a digest lists only what has joined it": func(o *office) {
		mention := o.eventOf("mention", "m", inAnHour+`,"digest":"1h"`)
		o.shows(mention.entry, "")
		comment := o.eventOf("comment", "c", inADay)
		o.recall(mention)
		o.shows(o.timer(), "")
		o.shows(comment.entry, "c (1 by 1: c)")
	},
	"a stored webhook": func(o *office) {
		mention := o.eventOf("mention", "m", inAnHour+`,"via":["webhook"]`)
		o.shows(mention.entry, "")
		stored := o.hook.take()[0]
		o.eventOf("comment", "c", inAnHour+`,"via":["webhook"]`)

		m, ok, err := o.f.Refresh(o.Context(), "webhook", "alice", stored.EventID(), stored.Frame)
		o.must(err)
		if !ok || describeGroup(m) != "m (1 by 1: m)" || m.EventID() != stored.EventID() {
			o.Errorf("%t, %+v", ok, m)
		}
	},
	"a stored webhook keeps its count": func(o *office) {
		const byWebhook = inAnHour + `,"via":["webhook"]`
		first := o.eventOf("comment", "c", byWebhook)
		for range 7 {
			o.eventOf("comment", "c", "")
		}
		o.shows(first.entry, "")
		stored := o.hook.take()[0]
		o.eventOf("comment", "later", byWebhook)

		m, ok, err := o.f.Refresh(o.Context(), "webhook", "alice", stored.EventID(), stored.Frame)
		o.must(err)
		if !ok || !strings.HasSuffix(describeGroup(m), "(8 by 1: c)") {
			o.Errorf("%t, %+v", ok, m)
		}
	},
	"a resend is about one kind": func(o *office) {
		o.prefer("alice", noComments)
		first, second := o.eventOf("mention", "m1", ""), o.eventOf("mention", "m2", "")
		comment := o.comments(1)[0]
		if found, err := o.f.Resend(o.Context(), "alice", first.id, []string{pager.Name}); found || err != nil {
			o.Errorf("an earlier mention is found: %t, %v", found, err)
		}

		o.resend(second.id)
		o.resend(comment.id)
		o.run(o.node(Deps{}, o.pager))
		if got := o.resent(); len(got) != 1 || describeGroup(got[0]) != "m2 m1 (2 by 2: m2 m1)" {
			o.Errorf("%+v", got)
		}
		o.expectReceipt(comment.id, "*:turned_off")
	},
	"two messages about one item have two ids": func(o *office) {
		o.prefer("alice", noComments)
		mention, comment := o.eventOf("mention", "m", inAnHour), o.eventOf("comment", "c", inADay)
		o.f.handle(o.Context(), mention.entry)
		o.prefer("alice", `{}`)
		o.f.handle(o.Context(), comment.entry)

		var ids []string
		for _, m := range o.pager.take() {
			ids = append(ids, m.EventID())
		}
		if len(slices.Compact(ids)) != 2 {
			o.Errorf("the ids are %q", ids)
		}
	},
}

func TestAGroupsEventsAreJudgedOneByOne(t *testing.T) {
	playEventScenes(t, eventScenes)
}

func playEventScenes(t *testing.T, scenes map[string]func(*office)) {
	inOffices(t, func(o *office) {
		for name, scene := range scenes {
			o.Run(name, func(t *testing.T) {
				fresh := newOffice(t, o.rdb)
				fresh.b.MixKinds() // the messages of such groups must still be right after an upgrade
				fresh.must(o.rdb.FlushAll(t.Context()).Err())
				scene(fresh)
			})
		}
	})
}
