package simulation

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"
)

// A story is a history of Ana's that is written by hand. It begins on a Monday at noon.
type story struct {
	history
	now time.Time
	ana person
}

func newStory() *story {
	s := &story{now: time.Date(2031, time.June, 2, 12, 0, 0, 0, time.UTC)}
	s.Start = s.now
	s.Catalogue = true
	s.People = map[string][]change{}
	s.set(func(p *person) { p.Address = "ana@example.com" })

	return s
}

func (s *story) moment() span {
	s.now = s.now.Add(2 * time.Millisecond)
	return span{s.now.Add(-time.Millisecond), s.now}
}

func (s *story) do(st step, items ...item) {
	s.Entries = append(s.Entries, entry{step: st, span: s.moment(), Items: items})
}

func (s *story) set(apply func(*person)) {
	s.ana = s.ana.clone()
	apply(&s.ana)
	s.People["ana"] = append(s.People["ana"], change{span: s.moment(), person: s.ana})
}

// publish sends Ana an event that is due by e-mail after ten minutes, with some changes.
func (s *story) publish(id int, changes ...func(*event)) {
	e := event{Users: []string{"ana"}, Kind: "comment.new", About: "issue:1"}
	e.Fallback = fallback{After: 10 * time.Minute, Via: []string{"email"}}

	for _, change := range changes {
		change(&e)
	}

	s.do(step{ID: id, Do: publish, Event: e})
	s.Entries[len(s.Entries)-1].Receipts = map[string]receipt{"ana": {ID: int64(id)}}
	s.Entries[len(s.Entries)-1].Warned = e.Files != "" && e.Fallback.Unless != "never"
}

// pass lets time pass between two rests, and brings an e-mail with these events.
func (s *story) pass(d time.Duration, mailed ...int) {
	text := ""
	for _, id := range mailed {
		text += textOf(id, 0)
	}

	if text == "" {
		s.passWith(d)
	} else {
		s.passWith(d, text)
	}
}

// passWith is pass for emails with these texts.
func (s *story) passWith(d time.Duration, emails ...string) {
	s.rest()

	s.do(step{Do: wait, Wait: d})
	s.now = s.now.Add(d)
	s.Entries[len(s.Entries)-1].To = s.now

	for _, text := range emails {
		m := message{At: s.moment().To, Channel: "email", User: "ana", To: "ana@example.com", Traces: tracesIn(text), Whole: text}
		m.layout = layoutOf(text, text)

		s.Messages = append(s.Messages, m)
	}

	s.rest()
}

func (s *story) rest() *rest {
	s.Rests = append(s.Rests, rest{span: s.moment(), Looked: s.moment()})
	return &s.Rests[len(s.Rests)-1]
}

func itemOf(id int) item {
	return item{ID: int64(id), Message: json.RawMessage(fmt.Sprintf("%q", textOf(id, 0))), Traces: traces{id: {0}}}
}

func TestJudgeOfWrittenHistories(t *testing.T) {
	const due = 11 * time.Minute

	grouped := func(e *event) { e.Group = "thread" }
	mention := func(e *event) { e.Kind = "mention" }
	digest := func(e *event) { e.Fallback.Digest = time.Hour }
	inBeta := func(e *event) { e.Workspace = "beta" }
	toTopic := func(e *event) {
		e.Users = nil
		e.Topics = []string{"watchers"}
	}

	commentsOff := func(p *person) {
		p.General.Channels = map[string]map[string]bool{"comment.*": {"email": false}}
	}
	quiet := func(p *person) { p.General.QuietHours = quietHours{From: "11:00", To: "15:00"} }

	// Each story ends with a wait. The judge must find the rule broken if the wrong e-mail comes in
	// it, and nothing if the right one does.
	tests := []struct {
		name         string
		story        func(*story)
		wait         time.Duration
		right, wrong []int
		rule         string
	}{
		{"what is due arrives", func(s *story) { s.publish(1) }, due, []int{1}, nil, "lost"},
		{"nothing arrives early", func(s *story) { s.publish(1) }, 9 * time.Minute, nil, []int{1}, "early"},
		{"nothing arrives twice", func(s *story) {
			s.publish(1)
			s.pass(due, 1)
		}, time.Hour, nil, []int{1}, "repeated"},
		{"a read mark excuses", func(s *story) {
			s.publish(1)
			s.do(step{Do: mark, How: "read", User: "ana"}, itemOf(1))
		}, due, nil, []int{1}, "excused (read)"},
		{"a hidden tab does not excuse", func(s *story) {
			s.do(step{Do: openPage, How: "hidden", User: "ana"})
			s.publish(1)
		}, due, []int{1}, nil, "lost"},
		{"a page excuses only what it shows", func(s *story) {
			s.do(step{Do: openPage, User: "ana", Workspace: "acme"})
			s.publish(1, inBeta)
			s.publish(2)
		}, due, []int{1}, []int{1, 2}, "excused (acked)"},
		{"a lock beats preferences", func(s *story) {
			s.set(func(p *person) { p.General.Channels = map[string]map[string]bool{"*": {"email": false}} })
			s.publish(1, func(e *event) { e.Kind = "billing.due" })
		}, due, []int{1}, nil, "lost"},
		{"quiet hours postpone", func(s *story) {
			s.set(quiet)
			s.publish(1)
		}, due, nil, []int{1}, "quiet hours"},
		{"quiet hours end", func(s *story) {
			s.set(quiet)
			s.publish(1)
			s.pass(due)
		}, 3 * time.Hour, []int{1}, nil, "lost"},
		{"a digest waits", func(s *story) { s.publish(1, digest) }, due, nil, []int{1}, "early"},
		{"a digest has every line", func(s *story) {
			s.publish(1, digest)
			s.publish(2, digest)
			s.pass(due)
		}, 61 * time.Minute, []int{1, 2}, []int{2}, "lost"},
		{"a daily digest waits for its hour", func(s *story) {
			s.set(func(p *person) { p.General.EmailSchedule = map[string]string{"*": "daily"} })
			s.publish(1)
			s.pass(due)
		}, 20 * time.Hour, nil, []int{1}, "early"},
		{"a retry is checked again", func(s *story) {
			s.do(step{Do: outage, Channel: "email"})
			s.publish(1)
			s.pass(due)
			s.do(step{Do: recall, How: "thing", About: "issue:1"})
			s.do(step{Do: repair})
		}, 3 * time.Hour, nil, []int{1}, "excused (recalled)"},
		{"an edit reaches the email", func(s *story) {
			s.publish(1)
			s.publish(2)
			s.do(step{ID: 3, Do: edit, Target: 2})
			s.do(step{Do: outage, Channel: "email"})
		}, due, []int{1}, []int{1, 2}, "outdated"},
		{"kinds with one group key are owed separately", func(s *story) {
			s.set(commentsOff)
			s.publish(1, grouped, mention)
			s.publish(2, grouped)
		}, due, []int{1}, nil, "lost"},
		{"a group shows no excused event", func(s *story) {
			s.publish(1, grouped)
			s.publish(2, grouped)
			s.do(step{Do: recall, How: "id", Target: 2, User: "ana"})
		}, due, []int{1}, []int{1, 2}, "excused line (recalled)"},
		{"another kind starts another group", func(s *story) {
			s.publish(1, grouped, mention)
			s.publish(2, grouped, func(e *event) { e.Fallback.After = time.Hour })
		}, due, []int{1}, []int{1, 2}, "early"},
		{"another kind does not shorten a life", func(s *story) {
			s.publish(1, grouped, mention)
			s.publish(2, grouped, func(e *event) { e.TTL = time.Minute })
		}, due, []int{1}, nil, "lost"},
		{"what is unread again is owed", func(s *story) {
			s.publish(1, grouped)
			s.do(step{Do: mark, How: "read", User: "ana"}, itemOf(1))
			s.do(step{Do: mark, How: "unread", User: "ana"}, itemOf(1))
			s.publish(2, grouped)
		}, due, []int{1, 2}, []int{2}, "lost"},
		{"a resend leaves the fallback", func(s *story) {
			s.publish(1)
			s.do(step{Do: resend, User: "ana", Target: 1, Channel: "email"})
			s.pass(time.Minute, 1)
		}, due, []int{1}, nil, "lost"},
		{"a resend keeps its urgency", func(s *story) {
			s.set(quiet)
			s.publish(1, func(e *event) { e.Urgency = "high" })
			s.do(step{Do: resend, User: "ana", Target: 1, Channel: "email"})
		}, time.Minute, []int{1}, nil, "lost"},
		{"a deleted topic may keep its fallbacks", func(s *story) {
			s.do(step{Do: join, User: "ana", Topic: "watchers"})
			s.publish(1, toTopic)
			s.do(step{Do: deleteTopic, How: "send", Topic: "watchers"})
		}, due, []int{1}, nil, "lost"},
		{"a removed member gets no fallback", func(s *story) {
			s.do(step{Do: join, User: "ana", Topic: "watchers"})
			s.publish(1, toTopic)
			s.rest()
			s.do(step{Do: remove, User: "ana", Topic: "watchers"})
		}, due, nil, []int{1}, "excused (left_topic)"},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			judged := func(mailed []int) []string {
				s := newStory()
				test.story(s)
				s.pass(test.wait, mailed...)

				return rulesBroken(s)
			}

			if got := judged(test.right); got != nil {
				t.Errorf("with the right email: %v", got)
			}

			if got := judged(test.wrong); !slices.Equal(got, []string{test.rule}) {
				t.Errorf("with the wrong email: %v, want %q", got, test.rule)
			}
		})
	}
}

func TestJudgeLeavesARaceOpen(t *testing.T) {
	for _, mailed := range [][]int{nil, {1}} {
		s := newStory()
		s.do(step{Do: join, User: "ana", Topic: "watchers"})
		s.publish(1, func(e *event) { e.Topics = []string{"watchers"} })
		s.set(func(p *person) { p.General.Muted = []string{"*"} })
		s.set(func(p *person) { p.General.Muted = nil })
		s.pass(time.Hour, mailed...)

		if got := rulesBroken(s); got != nil {
			t.Errorf("with the email %v: %v", mailed, got)
		}
	}
}

func TestJudgeKnowsThatARejectedEmailEndsItsWholeGroup(t *testing.T) {
	for rejected, want := range map[bool][]string{true: nil, false: {"left out", "lost"}} {
		s := newStory()
		s.set(func(p *person) { p.Rejected = rejected })
		s.publish(1, func(e *event) { e.Group = "thread" })
		s.publish(2, func(e *event) {
			e.Group = "thread"
			e.Fallback.After = time.Hour
		})

		if rejected {
			s.pass(11 * time.Minute)
		} else {
			s.pass(11*time.Minute, 1)
		}

		s.set(func(p *person) { p.Rejected = false })
		s.pass(time.Hour)

		if got := rulesBroken(s); !slices.Equal(got, want) {
			t.Errorf("rejected: %t, got %q", rejected, got)
		}
	}
}

func TestJudgeChecksTheInboxAndTheTimeline(t *testing.T) {
	s := newStory()
	s.publish(1)
	s.publish(2)
	s.do(step{Do: recall, Target: 2})

	r := s.rest()
	r.Bells = map[string][]item{"ana": {itemOf(2)}}
	r.Timelines = map[string][]row{"ana": {
		{ID: 1, Cause: "offline", Channels: map[string]outcome{"email": {State: "skipped", Reason: "turned_off"}}},
		{ID: 2, Cause: "expired"},
	}}

	want := []string{"bell lacks", "bell has too much", "timeline (skipped turned_off)", "timeline's cause (expired)"}
	if got := rulesBroken(s); !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestJudgeHoldsAForecastToItsOutcome(t *testing.T) {
	for _, test := range []struct {
		in     time.Duration
		detail string
		want   []string
	}{
		{10 * time.Minute, "", nil},
		{time.Minute, "", []string{"forecast (did not come)"}},
		{time.Hour, "", []string{"forecast (came earlier)"}},
		{10 * time.Minute, "It will be skipped.", []string{"forecast (not skipped)"}},
	} {
		s := newStory()
		s.publish(1)

		forecast := outcome{State: "pending", At: s.now.Add(test.in).UnixMilli(), Detail: test.detail}
		s.rest().Timelines = map[string][]row{"ana": {{ID: 1, Cause: "offline", Channels: map[string]outcome{"email": forecast}}}}

		s.pass(5 * time.Minute)
		s.pass(6*time.Minute, 1)

		if got := rulesBroken(s); !slices.Equal(got, test.want) {
			t.Errorf("%+v: got %q", test, got)
		}
	}
}

func TestShrinkingKeepsOnlyWhatTheFaultNeeds(t *testing.T) {
	l := generate(1, 2, true, true)

	needed := []int{7, 31}
	idsOf := func(l life) []int {
		var ids []int
		for _, s := range l.Steps {
			ids = append(ids, s.ID)
		}

		return ids
	}

	small := shrink(l, fault{}, 100, func(l life) bool {
		return slices.Contains(idsOf(l), needed[0]) && slices.Contains(idsOf(l), needed[1])
	})

	if !slices.Equal(idsOf(small), needed) || small.Cluster {
		t.Errorf("got the steps %v and %+v", idsOf(small), small.setup)
	}
}

func rulesBroken(s *story) []string {
	var rules []string
	for _, f := range faultsOf(&s.history) {
		rules = append(rules, f.rule)
	}

	return rules
}
