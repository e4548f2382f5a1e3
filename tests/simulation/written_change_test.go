package simulation

import (
	"slices"
	"testing"
	"time"
)

func TestJudgeOfWrittenChanges(t *testing.T) {
	const due = 11 * time.Minute

	alert := func(e *event) { e.Collapse = "alert" }
	grouped := func(e *event) { e.Group = "thread" }
	urgent := func(e *event) { e.Urgency = "high" }
	digest := func(e *event) { e.Fallback.Digest = time.Hour }
	never := func(e *event) { e.Fallback.Unless = "never" }
	quiet := func(p *person) { p.General.QuietHours = quietHours{From: "11:00", To: "15:00"} }

	// replace publishes an alert, and its replacement after six of its ten minutes.
	replace := func(s *story, between func(), changes ...func(*event)) {
		s.publish(1, append(changes, alert)...)
		s.pass(6 * time.Minute)
		between()
		s.publish(2, append(changes, alert)...)
	}

	// loseApp makes the app fail, some time after it has returned a mute.
	loseApp := func(s *story, sinceFetch time.Duration) {
		s.App = true
		s.set(func(p *person) {
			p.App.Muted = []string{"*"}
			p.AppFails = true
			p.Fetched = s.now.Add(-sinceFetch)
		})
	}

	// Each story ends with a wait. The judge must find the rules broken if the wrong email comes in it, and nothing if
	// the right one does.
	tests := []struct {
		name         string
		story        func(*story)
		wait         time.Duration
		right, wrong []int
		rule         string
	}{
		{"a recall by ID leaves the group's other events", func(s *story) {
			s.publish(1, grouped)
			s.publish(2, grouped)
			s.do(step{Do: recall, How: "id", Target: 2, User: "ana"})
		}, due, []int{1}, nil, "lost"},
		{"only=group removes the events after its target too", func(s *story) {
			s.publish(1, grouped)
			s.publish(2, grouped)
			s.do(step{Do: recall, How: "whole", Target: 1})
		}, due, nil, []int{2}, "excused (recalled)"},
		{"a collapse key stays in its workspace", func(s *story) {
			s.publish(1, alert)
			s.publish(2, alert, func(e *event) { e.Workspace = "beta" })
		}, due, []int{1, 2}, []int{2}, "lost"},
		{"a replacement keeps the due time", func(s *story) { replace(s, func() {}) }, 5 * time.Minute, []int{2}, nil, "lost"},
		{"replaced text is not sent", func(s *story) { replace(s, func() {}) }, 5 * time.Minute, []int{2}, []int{1, 2}, "excused (replaced)"},
		{"an urgent replacement keeps the due time", func(s *story) {
			s.publish(1, alert)
			s.pass(6 * time.Minute)
			s.publish(2, alert, urgent)
		}, 5 * time.Minute, []int{2}, nil, "lost"},
		{"a replacement keeps the place in a digest", func(s *story) {
			s.publish(1, alert, digest)
			s.pass(due)
			s.pass(55 * time.Minute)
			s.publish(2, alert, digest)
		}, 6 * time.Minute, []int{2}, nil, "lost"},
		{"a replacement keeps the place in quiet hours", func(s *story) {
			s.set(quiet)
			s.publish(1, alert)
			s.pass(175 * time.Minute)
			s.publish(2, alert)
		}, 7 * time.Minute, []int{2}, nil, "lost"},
		{"a new wait follows the message", func(s *story) {
			s.publish(1, alert)
			s.pass(due, 1)
			s.publish(2, alert)
		}, 9 * time.Minute, nil, []int{2}, "early"},
		{"a new wait follows a met unless", func(s *story) {
			replace(s, func() { s.do(step{Do: mark, How: "seen", User: "ana"}, itemOf(1)) })
		}, 5 * time.Minute, nil, []int{2}, "early"},
		{"a recall ends the wait", func(s *story) {
			replace(s, func() { s.do(step{Do: recall, How: "id", Target: 1, User: "ana"}) })
		}, 5 * time.Minute, nil, []int{2}, "early"},
		{"unless never restarts the wait", func(s *story) { replace(s, func() {}, never) }, 5 * time.Minute, nil, []int{2}, "early"},
		{"another fallback restarts the wait", func(s *story) {
			s.publish(1, alert)
			s.pass(6 * time.Minute)
			s.publish(2, alert, func(e *event) { e.Fallback.Unless = "read" })
		}, 5 * time.Minute, nil, []int{2}, "early"},
		{"a ttl ends no earlier event of its kind", func(s *story) {
			s.publish(1, grouped)
			s.publish(2, grouped, func(e *event) { e.TTL = 3 * time.Second })
		}, due, []int{1}, nil, "lost"},
		{"events with one deadline stay together", func(s *story) {
			s.publish(1, grouped, func(e *event) { e.TTL = time.Hour })
			s.pass(5 * time.Minute)
			s.publish(2, grouped, func(e *event) { e.TTL = 54*time.Minute + 30*time.Second })
		}, 6 * time.Minute, []int{1, 2}, []int{1}, "left out"},
		{"email waits while the app fails", func(s *story) {
			s.App = true
			s.set(func(p *person) { p.AppFails = true })
			s.publish(1)
		}, due, nil, []int{1}, "unknown preferences"},
		{"urgent email does not wait for the app", func(s *story) {
			s.App = true
			s.set(func(p *person) { p.AppFails = true })
			s.publish(1, urgent)
		}, due, []int{1}, nil, "lost"},
		{"urgent email follows the last fetched mute", func(s *story) {
			s.publish(1, urgent)
			loseApp(s, time.Hour)
		}, due, nil, []int{1}, "excused (muted)"},
		{"the last fetched mute ends after a week", func(s *story) {
			s.publish(1, urgent)
			loseApp(s, lastFetchedFor+time.Hour)
		}, due, []int{1}, nil, "lost"},
		{"ordinary email waits in spite of the last fetched mute", func(s *story) {
			s.publish(1)
			loseApp(s, time.Hour)
			s.pass(due)
			s.set(func(p *person) { *p = person{Address: p.Address} })
			s.pass(0, 1)
		}, time.Hour, nil, []int{1}, "repeated"},
		{"quiet hours without a zone use the contact's", func(s *story) {
			s.set(func(p *person) { p.Zone = "Asia/Tokyo" })
			s.set(func(p *person) { p.General.QuietHours = quietHours{From: "20:00", To: "07:00"} })
			s.publish(1)
		}, due, nil, []int{1}, "quiet hours"},
		{"quiet hours follow a new zone", func(s *story) {
			s.set(quiet)
			s.publish(1)
			s.pass(due)
			s.set(func(p *person) { p.Zone = "Asia/Tokyo" })
		}, 2 * time.Minute, []int{1}, nil, "lost"},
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

func TestJudgeKnowsWhoseChoicesABackendsPutKeeps(t *testing.T) {
	const (
		choices = `{"muted":["tips"],"channels":{"*":{"sms":false}},"quietHours":{"from":"22:00","to":"07:00","timezone":"UTC"}}`
		put     = `{"muted":["news"]}`
	)

	merged := `{"muted":["news",` + choices[len(`{"muted":[`):]

	for _, test := range []struct {
		setByBackend bool
		stored       string
		want         []string
	}{
		{false, merged, nil},
		{false, put, []string{"choices"}},
		{true, put, nil},
		{true, merged, []string{"choices"}},
	} {
		s := newStory()
		s.patch(choices)
		s.write("PUT", put, test.stored)
		s.People["ana"][1].Step.Backend = test.setByBackend
		s.People["ana"][2].Step.Backend = true

		if got := rulesBroken(s); !slices.Equal(got, test.want) {
			t.Errorf("%+v: got %q", test, got)
		}
	}
}

func TestJudgeKnowsWhatABackendsPatchMustKeep(t *testing.T) {
	const (
		unsubscribed = `{"channels":{"mention":{"email":false}},"unsubscribed":["mention"]}`
		patch        = `{"channels":{"mention":{"email":true},"tips":{"email":true}}}`
		kept         = `{"channels":{"mention":{"email":false},"tips":{"email":true}},"unsubscribed":["mention"]}`
	)

	for name, test := range map[string]struct {
		stored   string
		referred bool
		want     []string
	}{
		"it keeps the unsubscribe": {kept, true, nil},
		"it ends the unsubscribe":  {patch, true, []string{"choices"}},
		"it ignores the rest":      {unsubscribed, true, []string{"choices"}},
		"it names no route":        {kept, false, []string{"choices"}},
	} {
		s := newStory()
		s.set(func(p *person) {
			p.General = preferencesIn(unsubscribed)
			p.Unsubscribes = []scope{{Kind: "mention"}}
			p.HasUnsubscribed = true
		})
		s.write("PATCH", patch, test.stored)
		s.People["ana"][2].Step.Backend = true
		s.People["ana"][2].Referred = test.referred

		if got := rulesBroken(s); !slices.Equal(got, test.want) {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestJudgeKnowsThatQuietHoursKeepALostZone(t *testing.T) {
	for saved, want := range map[string][]string{"Asia/Tokyo": nil, "": {"choices"}} {
		s := newStory()
		s.set(func(p *person) { p.Zone = "Asia/Tokyo" })
		s.patch(`{"quietHours":{"from":"22:00","to":"07:00"}}`)
		s.set(func(p *person) {
			p.Zone = ""
			p.General.Timezone = saved
		})
		s.People["ana"][3].Step.Do = setAddress

		if got := rulesBroken(s); !slices.Equal(got, want) {
			t.Errorf("with the preference %q: got %q", saved, got)
		}
	}
}

func TestJudgeKnowsWhenQuietHoursNeedAZone(t *testing.T) {
	const hours = `{"quietHours":{"from":"22:00","to":"07:00"}}`

	for _, test := range []struct {
		zone    string
		refused bool
		want    []string
	}{
		{"", true, nil},
		{"", false, []string{"choices"}},
		{"Asia/Tokyo", false, nil},
		{"Asia/Tokyo", true, []string{"choices"}},
	} {
		s := newStory()
		s.set(func(p *person) { p.Zone = test.zone })

		if test.refused {
			s.write("PATCH", hours, "{}")
			s.People["ana"][2].Refused = true
		} else {
			s.patch(hours)
		}

		if got := rulesBroken(s); !slices.Equal(got, test.want) {
			t.Errorf("%+v: got %q", test, got)
		}
	}
}
