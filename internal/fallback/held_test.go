package fallback

import (
	"fmt"
	"regexp"
	"strings"
	"testing"
	"time"
)

const inADigest = inAnHour + `,"digest":"1h"`

// series publishes n events of a kind.
func (o *office) series(n int, kind, options string) (list []event) {
	o.Helper()

	for range n {
		list = append(list, o.eventOf(kind, kind, options))
	}

	return list
}

// crowd publishes n events, two of each kind, and acknowledges everything so far.
func (o *office) crowd(n int) {
	o.Helper()

	for i := range n {
		o.acknowledge(o.eventOf(fmt.Sprint("kind", i/2), "crowd", inADay).id)
	}
}

// includes handles an event's entry when it is due, and expects one message with a text.
func (o *office) includes(e event, text string) {
	o.Helper()

	e.entry.Age = time.Hour + time.Minute
	o.f.handle(o.Context(), e.entry)

	got := o.pager.take()
	if len(got) != 1 || !strings.Contains(describeGroup(got[0]), text) {
		o.Errorf("want one message with %q: %+v", text, got)
	}
}

// onlyTheNewestIsOwed has two events of each kind in a digest, and a third on a later clock.
func onlyTheNewestIsOwed(kinds int) func(*office) {
	return func(o *office) {
		oneOfEach := func(text string) (list []event) {
			for i := range kinds {
				list = append(list, o.eventOf(fmt.Sprint("kind", i), fmt.Sprint(text, i), inADigest))
			}

			return list
		}

		early := oneOfEach("first")
		oneOfEach("second")
		for _, e := range early {
			o.shows(e.entry, "")
		}

		late := oneOfEach("third")
		o.series(6, "like", "")

		o.acknowledge(late[kinds-2].id)
		for _, e := range late {
			o.shows(e.entry, "")
		}

		o.f.handle(o.Context(), o.timer())

		got := o.pager.take()
		if len(got) != 1 || !strings.Contains(describeGroup(got[0]), fmt.Sprint("third", kinds-1)) {
			o.Errorf("the newest event is not sent: %+v", got)
		}
	}
}

var heldScenes = map[string]func(o *office){
	"the oldest is excused, and many come while its entry is due": func(o *office) {
		first := o.eventOf("comment", "first", inAnHour)
		o.acknowledge(first.id)
		o.eventOf("comment", "owed", inAnHour)
		o.rewriteNotes(func(notes string) string { return strings.ReplaceAll(notes, "!", "") }) // see owed.lua
		o.comments(6)

		first.entry.Age = time.Hour + time.Minute
		o.shows(first.entry, "c5 c4 c3 c2 c1 c0 (7 by 7: c5 c4 c3)")
	},
	"the oldest waits on another channel, and many come while the next is due": func(o *office) {
		const onBoth = inAnHour + `,"via":["pager","webhook"]`

		for range 4 {
			o.f.handle(o.Context(), o.eventOf("comment", "sent", onBoth).entry)
		}
		o.pager.take()
		o.rewriteNotes(func(notes string) string {
			return regexp.MustCompile(`webhook@\d+;`).ReplaceAllString(notes, "webhook,")
		})

		owed := o.eventOf("comment", "owed", onBoth)
		_, err := o.b.Boxes().FollowGroup(o.Context(), "alice", owed.id)
		o.must(err)

		for range 6 {
			o.eventOf("comment", "c", onBoth)
		}

		o.f.handle(o.Context(), owed.entry)
		if got := o.pager.take(); len(got) != 1 {
			o.Errorf("%d messages, want 1", len(got))
		}
	},
	"only the newest of six kinds is owed":    onlyTheNewestIsOwed(6),
	"only the newest of twenty kinds is owed": onlyTheNewestIsOwed(20),
	"a clock's newest event takes no other's place": func(o *office) {
		for range 3 {
			o.shows(o.eventOf("comment", "c", inADigest).entry, "")
		}
		o.series(8, "comment", inADigest)
		o.crowd(11)

		wanted := o.eventOf("kind0", "wanted", inAnHour)
		o.eventOf("kind0", "hook", inADay+`,"via":["webhook"]`)
		o.series(6, "like", "")

		o.includes(wanted, "wanted")
	},
	"the newest without a kind stays in a crowd": func(o *office) {
		o.prefer("alice", noComments)
		first := o.eventOf("", "first", inAnHour)
		o.crowd(16)
		o.eventOf("", "wanted", inAnHour)
		o.comments(6)

		o.includes(first, "wanted")
	},
	"a kind with two rules stays in a crowd": func(o *office) {
		o.prefer("alice", noComments)
		first := o.eventOf("m", "first", inAnHour)
		o.crowd(16)
		o.eventOf("m", "wanted", inAnHour)
		o.eventOf("m", "hook", inADay+`,"via":["webhook"]`)
		o.comments(6)

		o.includes(first, "wanted")
	},
	"a kind is counted in a crowd": func(o *office) {
		o.prefer("alice", noComments)
		o.crowd(40)
		mentions := o.series(10, "m", inAnHour)
		o.comments(9)

		o.includes(mentions[0], "(10 by 1: m)")
	},
	"a recall of acknowledged events adds none to the count": func(o *office) {
		o.prefer("alice", noComments)
		o.comments(9)
		mentions := o.series(10, "m", inAnHour)
		o.comments(7)
		o.acknowledge(mentions[9].id)
		o.eventOf("m", "new", inAnHour)

		for _, e := range mentions[7:] {
			o.recall(e)
		}

		o.includes(mentions[0], "new (1 by 1: new)")
	},
	"a recall of a clock's newest event lowers the count by one": func(o *office) {
		o.prefer("alice", noComments)
		o.comments(9)
		early := o.series(10, "m", inADigest)
		o.shows(early[0].entry, "")
		late := o.series(7, "m", inADigest)
		o.comments(1)

		o.recall(early[9])

		o.shows(late[0].entry, "")
		o.shows(o.timer(), "m m m m m m (16 by 1: m)") // the skipped comment takes no line
	},
	"a recall of any held event lowers the count by one": func(o *office) {
		o.prefer("alice", noComments)
		o.comments(9)
		mentions := o.series(10, "m", inAnHour)
		o.comments(7)

		for _, e := range mentions[7:] {
			o.recall(e)
		}

		o.includes(mentions[0], "(7 by 1: m)")
	},
}

func TestLongGroupKeepsItsPendingEvents(t *testing.T) {
	playEventScenes(t, heldScenes)
}
