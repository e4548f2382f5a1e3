package messaging_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
)

// discuss publishes the comments from..upTo of one group, each by an author of its own.
func (s site) discuss(audience string, from, upTo int) {
	s.t.Helper()

	for ref := from; ref <= upTo; ref++ {
		fields := `%s,"kind":"comment","about":"issue","ref":%d,"group":{"key":"g","actor":{"id":"author%[2]d"}}`
		s.publish(fmt.Sprint("text-", ref), fmt.Sprintf(fields, audience, ref))
	}
}

func (s site) awaitInbox(userID, part string) {
	s.t.Helper()

	var inbox string
	found := await.Within(time.Minute, func() bool {
		inbox = s.call("GET", "/users/"+userID+"/inbox", "")
		return strings.Contains(inbox, part)
	})
	if !found {
		s.t.Fatalf("%s has %s, want %s", userID, inbox, part)
	}
}

func (s site) recallRef(ref int, want string) {
	s.t.Helper()
	s.call("DELETE", fmt.Sprint("/notifications?about=issue&ref=", ref), "", want)
}

func TestRecallInALongGroupIsTrue(t *testing.T) {
	onEachRedis(t, func(s site) {
		s.MixKinds()
		s.discuss(`"userId":"ana"`, 1, 9)

		warning := `{"recalled":0,"warnings":["a group counts events that it no longer holds`
		s.publish("text-0", `"userId":"bo","about":"mixed","kind":"comment"`+inOneGroup)
		for kind := range strings.FieldsSeq("mention comment comment comment comment comment comment") {
			s.publish("text-0", fmt.Sprintf(`"userId":"bo","about":"mixed","kind":%q`, kind)+inOneGroup)
		}
		s.call("DELETE", "/notifications?about=mixed&kind=mention", "", warning)
		s.call("DELETE", "/notifications?about=mixed", "") // as the warning advises
		s.call("GET", "/users/bo/inbox", "", `"items":[]`)

		for ref := 9; ref > 3; ref-- {
			s.recallRef(ref, `{"recalled":1}`)
		}
		s.call("GET", "/users/ana/inbox", "", `"count":3,"actorCount":3`, "text-1")

		s.recallRef(1, `{"recalled":1}`)
		s.call("GET", "/users/ana/inbox", "", `"count":2,"actorCount":2,"actors":[{"id":"author3"},{"id":"author2"}]`, `"message":null`)

		s.recallRef(2, `{"recalled":1}`)
		s.recallRef(3, `{"recalled":1}`)
		s.call("GET", "/users/ana/inbox", "", `"items":[]`)
	})
}

func TestRecallOfABroadcastReachesAnEventThatIsOnlyCounted(t *testing.T) {
	onEachRedis(t, func(s site) {
		s.call("POST", "/topics/t/members", `{"add":["ana","bo"]}`)
		s.discuss(`"topics":["t"]`, 1, 10)
		s.awaitInbox("ana", `"count":10`)
		s.awaitInbox("bo", `"count":10`)

		// Bo's group ends, and another begins.
		s.call("POST", "/users/bo/inbox/read", `{"about":"issue"}`)
		s.discuss(`"userId":"bo"`, 11, 11)

		s.call("DELETE", "/users/ana/notifications?about=issue&ref=7", "", `{"recalled":1}`)
		for _, ref := range []int{7, 3, 1, 10, 9, 8, 6, 5} {
			s.recallRef(ref, `{"recalled":1}`)
		}
		for _, userID := range []string{"ana", "bo"} {
			s.awaitInbox(userID, `"count":2,"actorCount":2,"actors":[{"id":"author4"}]`) // no frame has named the other since
		}

		s.recallRef(4, `{"recalled":1}`)
		s.awaitInbox("ana", `"count":1,"actorCount":1,"actors":[]`)

		s.call("DELETE", "/notifications?about=issue", "")
		s.awaitInbox("ana", `"items":[]`)
		s.awaitInbox("bo", `"items":[]`)
	})
}

func TestRemovingAMemberRecallsTheEventsThatAreOnlyCounted(t *testing.T) {
	s := startMailSite(t)
	s.call("POST", "/topics/t/members", `{"add":["ana"]}`)
	s.discuss(`"userId":"ana"`, 1, 1)
	s.discuss(`"topics":["t"]`, 2, 10)
	s.awaitInbox("ana", `"count":10`)

	s.call("POST", "/topics/t/members", `{"remove":["ana"],"recall":true}`)
	s.awaitInbox("ana", `"count":1,"actorCount":1,"actors":[{"id":"author1"}]`)
}

func TestTimelineSaysThatAnEarlierEventWasRecalled(t *testing.T) {
	s := startMailSite(t)
	s.discuss(`"userId":"ana"`, 1, 4)
	s.recallRef(2, `{"recalled":1}`)
	s.recallRef(3, `{"recalled":1}`)

	if timeline := s.call("GET", "/users/ana/timeline", ""); strings.Count(timeline, `"cause":"recalled"`) != 2 {
		t.Error(timeline)
	}
}

func TestRecallByKindReachesTheEventsThatAreOnlyCounted(t *testing.T) {
	s := startMailSite(t)
	s.discuss(`"userId":"ana"`, 1, 9)

	if response := s.call("DELETE", "/notifications?about=issue&kind=comment", ""); strings.Contains(response, "warnings") {
		t.Error(response)
	}
	s.awaitInbox("ana", `"items":[]`)
}

func TestRecallDoesNotWarnOfTheAuthorsOwnGroup(t *testing.T) {
	s := startMailSite(t)
	s.discuss(`"userIds":["ana","bo"]`, 1, 9)
	s.discuss(`"userId":"ana"`, 10, 10)

	if response := s.call("DELETE", "/notifications?about=issue&ref=10", ""); response != `{"recalled":1}` {
		t.Error(response)
	}
}

func TestTimelineFollowsEachEventOfAGroup(t *testing.T) {
	d := startDigestSite(t)
	d.MixKinds()
	d.addReader("ana")
	d.call("PATCH", anasGeneral, `{"channels":{"comment":{"email":false}}}`)

	ids := map[string]int64{}
	for _, kind := range []string{"mention", "daily", "comment"} {
		var receipt gatewaytest.Receipt
		fields := fmt.Sprintf(`"userId":"ana","kind":%q,"group":{"key":"g"},"fallback":{"after":"10m","unless":"read","via":["email"]}`, kind)
		gatewaytest.Answer{Body: d.publish("note_"+kind, fields)}.Decode(t, &receipt)
		ids[kind] = receipt.ID
	}

	expect := func(kind, want string) {
		t.Helper()

		var got string
		matches := await.Within(time.Minute, func() bool {
			var timeline struct {
				Notifications [1]struct {
					Channels struct {
						Email struct{ State, Reason string }
					}
				}
			}
			d.Backend("GET", fmt.Sprint("/users/ana/timeline?notification=", ids[kind]), "").Decode(t, &timeline)
			email := timeline.Notifications[0].Channels.Email
			got = email.State + " " + email.Reason

			return got == want
		})
		if !matches {
			t.Errorf("the %s is %q, want %q", kind, got, want)
		}
	}

	expect("mention", "pending planned")

	d.mailedBy(d.now().Add(11*time.Minute), "ana: mention")
	expect("mention", "sent sent")
	expect("daily", "pending digest")
	expect("comment", "skipped turned_off")

	d.mailedAt(d.utc(tuesday, "09:00"), "ana: daily mention")
	expect("daily", "sent sent")
	expect("comment", "skipped turned_off")
}
