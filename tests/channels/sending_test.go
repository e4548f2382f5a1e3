package channels

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"herald/internal/testing/gatewaytest"
)

const (
	sendingPaused = "HERALD_SENDING=paused"
	sendingOn     = "HERALD_SENDING=on"
)

// launchWith is launch with one more setting, which the doctor does not get.
func (s *stage) launchWith(setting string) {
	s.t.Helper()
	s.g = gatewaytest.Launch(s.t, program(s.t), append(slices.Clone(s.env), setting)...)
	s.g.AwaitReady()
}

func (s *stage) restartWith(setting string) {
	s.t.Helper()
	s.g.Terminate()
	s.expectCleanExit()
	s.launchWith(setting)
}

func (s *stage) awaitQueued(n int) {
	s.t.Helper()
	s.awaitMetric(`herald_delivery_queued{channel="`+s.name+`"}`, float64(n))
}

// awaitSenders runs the doctor until it names the pause and these senders. On a busy machine it can miss a heartbeat.
func (s *stage) awaitSenders(want string) {
	s.t.Helper()

	s.await("the doctor to name the senders: "+want, func() (any, bool) {
		text := s.doctor("sending").Text
		paused, senders, _ := strings.Cut(text, "still send: ")

		return text, strings.Contains(paused, sendingPaused) && strings.Contains(senders, want)
	})
}

func expectText(t *testing.T, what, text string, parts ...string) {
	t.Helper()
	for _, part := range parts {
		if !strings.Contains(text, part) {
			t.Errorf("%s lacks %q: %s", what, part, text)
		}
	}
}

func TestPausedMessagesAreCheckedAgainOnResume(t *testing.T) {
	eachChannel(t, func(t *testing.T, c channel) {
		s := newStage(t, c, sendingPaused)

		// Each request makes one user's message needless. $ is the user, and # the notification.
		changes := []struct{ method, path, body string }{
			{"POST", "/users/$/inbox/read", `{"upTo":#}`},
			{"DELETE", "/users/$/notifications/#", ""},
			{"PUT", "/users/$/preferences", `{"muted":["order"]}`},
			{"DELETE", "/users/$", ""},
		}

		var wanted, needless []string
		ids := map[string]string{}
		for i, digest := range []string{"", `,"digest":1`} {
			users := s.users(fmt.Sprint("user", i), 1+len(changes))
			wanted = append(wanted, users[0])
			needless = append(needless, users[1:]...)

			for _, user := range users {
				body := fmt.Sprintf(`{"userId":%q,"kind":"order","message":{"title":%q},"fallback":{"after":1,"via":[%q]%s}}`, user, title, s.name, digest)

				var receipt struct{ ID int64 }
				s.must(s.g.Backend("POST", "/notify", body)).Decode(t, &receipt)
				ids[user] = fmt.Sprint(receipt.ID)
			}
		}

		s.awaitQueued(len(ids))
		for _, user := range wanted {
			s.await("the setting in the timeline", func() (any, bool) {
				st := s.step(user)
				return st, st.Reason == "paused" && strings.Contains(st.Detail, sendingPaused)
			})
		}

		for i, user := range needless {
			change := changes[i%len(changes)]
			names := strings.NewReplacer("$", user, "#", ids[user])
			s.must(s.g.Backend(change.method, names.Replace(change.path), names.Replace(change.body)))
		}
		s.expectCopies(wanted, 0)

		s.restartWith(sendingOn)
		s.awaitSent(wanted)
		s.expectCopies(wanted, 1)
		s.expectCopies(needless, 0)
	})
}

// This is the recipe in docs/pause-sending.md. The rate keeps most of the broadcast queued until the pause.
func TestBadBroadcastIsStoppedByPauseAndRecall(t *testing.T) {
	eachChannel(t, func(t *testing.T, c channel) {
		s := newStage(t, c)
		s.restartWith("HERALD_EMAIL_RATE=1/1h")
		members := s.users("member", 10)
		s.must(s.g.Backend("POST", "/topics/all/members", `{"add":`+list(members)+`}`))

		var published struct{ Broadcast string }
		s.notify(`"topics":["all"]`).Decode(t, &published)
		s.await("the first email", func() (any, bool) { return nil, len(s.service.arrivals()) == 1 })
		s.awaitQueued(len(members) - 1)

		s.restartWith(sendingPaused)
		expectText(t, "the doctor", s.doctor("sending").Text, sendingPaused, "still send: none")

		others := s.publish("other", 1)
		s.awaitQueued(len(members))
		expectText(t, "the list", s.g.Backend("GET", "/broadcasts?state=all", "").Body, published.Broadcast)

		path := "/broadcasts/" + published.Broadcast
		s.must(s.g.Backend("DELETE", path, ""))
		s.await("the end of the recall", func() (any, bool) {
			status := s.must(s.g.Backend("GET", path, "")).Body
			return status, !strings.Contains(status, `"changing"`)
		})

		s.restartWith(sendingOn)
		s.awaitSent(others)
		if got := s.service.arrivals(); len(got) != 2 {
			t.Errorf("got %v, want one member and the other user", got)
		}

		s.awaitMetric("herald_sending_paused", 0)
		if found := s.doctor("sending"); found != (finding{}) {
			t.Errorf("after the resume: %+v", found)
		}
	}, "email")
}

func TestPausedNodeNamesTheNodesThatStillSend(t *testing.T) {
	eachChannel(t, func(t *testing.T, c channel) {
		s := newStage(t, c)
		sender := s.g
		stillSends := strings.TrimPrefix(sender.URL, "http://")

		s.launchWith(sendingPaused)
		s.deliverOne("user")

		s.awaitMetric("herald_sending_paused", 1)
		expectText(t, "/health", s.g.Do("GET", "/health", "").Body, sendingPaused)
		s.await("the pause in /nodes.json", func() (any, bool) {
			nodes := sender.Admin("/nodes.json").Body
			return nodes, strings.Contains(nodes, `"sendingPaused":true`)
		})
		expectText(t, "the log", s.g.Log(), sendingPaused, "7 days", "24 hours")
		s.await("the sender in the log", func() (any, bool) { return s.g.Log(), strings.Contains(s.g.Log(), stillSends) })

		s.awaitSenders(stillSends)

		sender.Kill() // it stays registered, as a node in a restored backup does
		expectText(t, "the doctor", s.doctor("sending").Text, "still send: none")
	}, "webpush")
}
