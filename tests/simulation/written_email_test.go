package simulation

import (
	"slices"
	"testing"
	"time"
)

func TestJudgeOfWrittenEmails(t *testing.T) {
	const due = 11 * time.Minute

	grouped := func(e *event) { e.Group = "thread" }
	withBody := func(e *event) { e.Email = true }
	withoutBell := func(e *event) { e.NoBell = true }
	long := func(e *event) { e.Padding = longText }
	digest := func(e *event) { e.Fallback.Digest = time.Minute }
	perThing := func(e *event) { e.Fallback.DigestBy = "about" }

	notes := func(first, last int) string {
		text := ""
		for id := first; id <= last; id++ {
			text += textOf(id, 0) + "\n"
		}

		return text
	}
	publishAll := func(s *story, first, last int, changes ...func(*event)) {
		for id := first; id <= last; id++ {
			s.publish(id, changes...)
		}
	}

	reply := replyAddress("ana", 1) + "\n"
	padded := event{Padding: longText}

	// Each story ends with a wait. The judge must find the rule broken if the wrong emails come in it, and nothing if
	// the right ones do.
	tests := []struct {
		name         string
		story        func(*story)
		right, wrong []string
		rule         string
	}{
		{
			"a group counts every event that it does not show",
			func(s *story) { publishAll(s, 1, 8, grouped) },
			[]string{notes(3, 8) + "and 2 more"}, []string{notes(3, 8) + "and 1 more"}, "miscounted",
		},
		{
			"skipped events push out no other",
			func(s *story) {
				publishAll(s, 1, 7, grouped)

				for id := 2; id <= 6; id++ {
					s.do(step{Do: recall, How: "id", Target: id, User: "ana"})
				}
			},
			[]string{notes(1, 1) + notes(7, 7)}, []string{notes(7, 7) + "and 1 more"}, "pushed out",
		},
		{
			"an email-only notification is not just counted",
			func(s *story) {
				s.publish(1, digest, withoutBell)
				publishAll(s, 2, 51, digest)
				s.pass(due)
			},
			[]string{notes(2, 51), notes(1, 1)}, []string{notes(2, 51) + "and 1 more"}, "lost",
		},
		{
			"an email-only text is not cut",
			func(s *story) { s.publish(1, withoutBell, long) },
			[]string{paddedText(1, 0, padded)}, []string{paddedText(1, 0, padded)[:600]}, "incomplete",
		},
		{
			"an email-only body is not cut",
			func(s *story) { s.publish(1, withoutBell, withBody, long) },
			[]string{reply + "own-body " + paddedBody(1, 0, padded)}, []string{reply + "own-body " + paddedBody(1, 0, padded)[:600]}, "incomplete",
		},
		{
			"an edit with a body keeps a body",
			func(s *story) {
				s.publish(1, withBody)
				s.do(step{ID: 2, Do: edit, Target: 1})
			},
			[]string{reply + "own-body note-1.2."}, []string{reply + "note-1.2."}, "no body",
		},
		{
			"a discard frees no body of an email that it spares",
			func(s *story) {
				s.publish(1, withBody)
				s.do(step{Do: discard, Kind: "mention"})
			},
			[]string{reply + "own-body note-1.0."}, []string{reply + "note-1.0."}, "no body",
		},
		{
			"a resend may lack the body only after a discard",
			func(s *story) {
				s.publish(1, withBody)
				s.do(step{Do: discard, Kind: "comment.new"})
				s.publish(2, withBody)
				s.pass(time.Minute)
				s.do(step{Do: resend, User: "ana", Target: 1, Channel: "email"})
			},
			[]string{notes(1, 1), replyAddress("ana", 2) + " own-body note-2.0."}, []string{notes(1, 1), replyAddress("ana", 2) + " note-2.0."}, "no body",
		},
		{
			"the flood limit covers per-resource digests",
			func(s *story) {
				s.Limits = true

				for id := 1; id <= floodCount+1; id++ {
					s.publish(id, digest, perThing, func(e *event) { e.About = textOf(id, 0) })
				}

				s.pass(due)
			},
			[]string{notes(1, 1), notes(2, 2)}, []string{notes(1, 1), notes(2, 2), notes(3, 3)}, "flood",
		},
		{
			"the flood limit covers continued digests",
			func(s *story) {
				s.Limits = true
				publishAll(s, 1, 4, digest, withoutBell)
				s.pass(due)
			},
			[]string{notes(1, 1) + "3 more notifications follow in another email.", continues + notes(2, 2), continues + notes(3, 3)},
			[]string{notes(1, 1) + "3 more notifications follow in another email.", continues + notes(2, 2), continues + notes(3, 3), continues + notes(4, 4)},
			"flood",
		},
	}

	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			judged := func(emails []string) []string {
				s := newStory()
				test.story(s)
				s.passWith(due, emails...)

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

const continues = "This email continues an earlier one.\n"
