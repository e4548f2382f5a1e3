package simulation

import (
	"slices"
	"testing"
	"time"
)

const heldByPause = "Here is what arrived while your notifications were paused.\n"

// write records a write of Ana's preferences, and the document that it has left.
func (s *story) write(method, body, stored string) {
	s.set(func(p *person) { p.General = preferencesIn(stored) })

	changes := s.People["ana"]
	changes[len(changes)-1].Step = step{Do: prefer, How: method, Body: body}
}

func (s *story) patch(body string) { s.write("PATCH", body, body) }

func TestJudgeOfWrittenHolds(t *testing.T) {
	const (
		due       = 11 * time.Minute
		longPause = `{"pausedUntil":"2031-07-30T12:00:00Z"}`
		daily     = `{"emailSchedule":{"mention":"daily"}}`
	)

	first := textOf(1, 0)
	second := textOf(2, 0)
	mention := func(e *event) { e.Kind = "mention" }
	grouped := func(e *event) { e.Group = "thread" }

	// Each story ends with a wait. The judge must find the rule broken if the wrong emails come in it, and nothing if
	// the right ones do.
	tests := []struct {
		name         string
		story        func(*story)
		wait         time.Duration
		right, wrong []string
		rule         string
	}{
		{"a long pause sends a summary", func(s *story) {
			s.patch(longPause)
			s.publish(1)
			s.pass(due)
			s.pass(13 * day)
		}, day + time.Hour, []string{heldByPause + first}, nil, "lost"},
		{"a summary has what first waited for a daily digest", func(s *story) {
			s.patch(daily)
			s.write("PATCH", longPause, daily[:len(daily)-1]+","+longPause[1:])
			s.publish(1)
			s.pass(5 * day)
			s.publish(2, mention)
			s.pass(due)
			s.pass(4 * day)
			s.pass(4 * day)
		}, day + time.Hour, []string{heldByPause + first + second}, []string{heldByPause + first}, "pause's email"},
		{"the email after a pause says why it has waited", func(s *story) {
			s.patch(`{"pausedUntil":"2031-06-02T15:00:00Z"}`)
			s.publish(1)
			s.pass(due)
		}, 3 * time.Hour, []string{heldByPause + first}, []string{first}, "pause's sentence"},
		{"a paused day holds email until the digest time", func(s *story) {
			s.patch(`{"pausedDays":["mon"]}`)
			s.publish(1)
			s.pass(due)
		}, 13 * time.Hour, nil, []string{first}, "paused day"},
		{"a daily digest is one email", func(s *story) {
			s.patch(daily)
			s.publish(1, mention)
			s.publish(2, mention)
			s.pass(due)
		}, day, []string{first + second}, []string{first, second}, "split digest"},
		{"the flood limit holds nothing before it is reached", func(s *story) {
			s.Limits = true
			s.publish(1)
			s.publish(2)
			s.publish(3, func(e *event) { e.Fallback.After = day })
		}, due, []string{first, second}, []string{first}, "lost"},
		{"a group's email takes the events of other timers along", func(s *story) {
			s.publish(1, grouped)
			s.publish(2, grouped, func(e *event) { e.Fallback.After = time.Hour })
		}, due, []string{first + second}, []string{first}, "left out"},
		{"an urgent event takes its group past quiet hours", func(s *story) {
			s.patch(`{"quietHours":{"from":"11:00","to":"15:00","timezone":"UTC"}}`)
			s.publish(1, grouped)
			s.publish(2, grouped, func(e *event) {
				e.Urgency = "high"
				e.Fallback.After = time.Hour
			})
		}, due, []string{first + second}, nil, "lost"},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			judged := func(emails []string) []string {
				s := newStory()
				test.story(s)
				s.passWith(test.wait, emails...)

				return rulesBroken(s)
			}

			if got := judged(test.right); got != nil {
				t.Errorf("with the right emails: %v", got)
			}

			if got := judged(test.wrong); !slices.Equal(got, []string{test.rule}) {
				t.Errorf("with the wrong emails: %v, want %q", got, test.rule)
			}
		})
	}
}

func TestJudgeKnowsWhatAPutMustKeep(t *testing.T) {
	for stored, want := range map[string][]string{
		`{"muted":["news"],"digestAt":"17:00"}`: nil,
		`{"muted":["news"]}`:                    {"choices"},
	} {
		s := newStory()
		s.patch(`{"digestAt":"17:00","channels":{"tips":{"sms":false}}}`)
		s.write("PUT", `{"muted":["news"]}`, stored)

		if got := rulesBroken(s); !slices.Equal(got, want) {
			t.Errorf("with %s: got %q, want %q", stored, got, want)
		}
	}
}

func TestJudgeChecksTheSender(t *testing.T) {
	for from, want := range map[string][]string{
		`"acme" <` + workspaceAddress + `>`:             nil,
		`"acme" <` + ownAddress + `>`:                   {"wrong sender"},
		`"Author-1. (acme)" <` + workspaceAddress + `>`: {"wrong sender"},
	} {
		s := newStory()
		s.Registered = workspaces
		s.publish(1, func(e *event) { e.Workspace = workspaces[0] })
		s.pass(11*time.Minute, 1)
		s.Messages[0].From = from
		s.Messages[0].ReplyTo = workspaceReplyAddress

		if got := rulesBroken(s); !slices.Equal(got, want) {
			t.Errorf("from %s: got %q, want %q", from, got, want)
		}
	}
}
