package messaging_test

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/await"
)

const emailInAnHour = `,"fallback":{"after":"1h","unless":"read","via":["email"]}`

// storedText returns the names and the contents of all keys in Redis.
func (s site) storedText() string {
	s.t.Helper()

	reads := map[string][]any{
		"string": {"GET"}, "hash": {"HGETALL"}, "set": {"SMEMBERS"}, "zset": {"ZRANGE", 0, -1}, "list": {"LRANGE", 0, -1},
		"stream": {"XRANGE", "-", "+"},
	}

	var text strings.Builder

	for _, key := range s.rdb.Keys(s.t.Context(), "*").Val() {
		if read := reads[s.rdb.Type(s.t.Context(), key).Val()]; read != nil {
			fmt.Fprintln(&text, key, s.rdb.Do(s.t.Context(), append([]any{read[0], key}, read[1:]...)...).Val())
		}
	}

	return text.String()
}

func TestGuideToErasureRemovesAnActorFromALongGroup(t *testing.T) {
	d := startDigestSite(t)
	d.addReader("dee")

	for _, name := range []string{"Bo", "Cy", "Di", "Ana", "Ed", "Flo", "Gus", "Hal", "Ida", "Jo"} {
		fields := `"userId":"dee","about":"post:9","ref":"like:%s","group":{"key":"likes","actor":{"id":%[1]q,"name":%q}}`
		d.publish("note_like", fmt.Sprintf(fields, strings.ToLower(name), name)+emailInAnHour)
	}

	ana := regexp.MustCompile(`(?i)\bana\b`)
	if !ana.MatchString(d.storedText()) {
		t.Fatal("Redis does not name Ana before the erasure")
	}

	manual, err := os.ReadFile("../../docs/security.md")
	if err != nil {
		t.Fatal(err)
	}

	_, guide, _ := strings.Cut(string(manual), "## Erase a user")
	guide, _, _ = strings.Cut(guide, "\n## ")

	for _, command := range regexp.MustCompile(`-X DELETE "?\$HERALD([^" ]+)`).FindAllStringSubmatch(guide, -1) {
		if response := d.call("DELETE", command[1], ""); strings.Contains(response, "warnings") {
			t.Error(response)
		}
	}

	d.call("GET", "/users/dee/inbox", "", `"count":9,"actorCount":9`)
	d.mailedAt(d.now().Add(time.Hour), "dee: like")

	for line := range strings.Lines(d.storedText() + d.mail.Messages()[0]) {
		if ana.MatchString(line) && !strings.HasPrefix(line, "revoked") { // the guide names the list of revoked logins
			t.Errorf("Ana is still named in %s", line)
		}
	}
}

func TestRecallOfEveryLikeRemovesTheItem(t *testing.T) {
	onEachRedis(t, func(s site) {
		// A page that connects while announcements are on their way reads the changes too, and may get an update twice.
		page := s.Open("ana", "ws", "")
		s.discuss(`"userIds":["ana","bo"]`, 1, 10)
		await.True(s.t, "the page has each like", func() bool { return len(page.Frames("notification")) == 10 })

		s.call("DELETE", "/users/ana/notifications?about=issue&ref=3", "", `{"recalled":1}`)
		s.call("GET", "/users/ana/inbox", "", `"count":9,"actorCount":9`)
		s.recallRef(3, `{"recalled":1}`)
		s.recallRef(3, `{"recalled":0}`)

		for _, ref := range []int{10, 1, 9, 8, 7, 6, 5, 2, 4} {
			s.recallRef(ref, `{"recalled":2}`)
		}

		s.lists("/users/ana/inbox", "")
		s.lists("/users/bo/inbox", "")
		await.True(s.t, "the page is told of each recall", func() bool {
			// The page may also get the late recalls of the items that the likes have replaced.
			updates, recalls := page.Frames("update"), page.Frames("recall")

			return len(updates) == 9 && len(recalls) > 0 && recalls[len(recalls)-1].ID == updates[0].ID
		})
	})
}

func TestUsersRecallOfACountedCopyIsSubtractedOnce(t *testing.T) {
	s := startMailSite(t)
	s.call("POST", "/topics/t/members", `{"add":["ana"]}`)
	s.discuss(`"topics":["t"]`, 1, 10)
	s.awaitInbox("ana", `"count":10`)

	s.call("DELETE", "/users/ana/notifications?about=issue&ref=3", "", `{"recalled":1}`)
	s.call("GET", "/users/ana/inbox", "", `"count":9,"actorCount":9`)

	s.recallRef(3, `{"recalled":1}`)
	s.recallRef(4, `{"recalled":1}`)
	s.awaitInbox("ana", `"count":8,"actorCount":8`)
}

func TestEveryPairOfKindAndFallbackInAGroupGetsItsEmail(t *testing.T) {
	d := startDigestSite(t)
	d.addReader("ana")

	// Only the 17th pair sends an email, and it is not among the last six events.
	for i := 1; i <= 30; i++ {
		if i == 17 {
			d.send("ana", "required", "comment", inOneGroup+`,"fallback":{"after":"1h","unless":"never","via":["email"]}`)
			continue
		}

		d.send("ana", "other", "comment", fmt.Sprintf(`%s,"fallback":{"after":"%dh","unless":"read","via":["email"]}`, inOneGroup, 1+i))
	}

	d.call("POST", "/users/ana/inbox/read", `{"kinds":["comment"]}`)
	d.moveTo(d.now().Add(61 * time.Minute))

	if mails := d.newMails(); len(mails) != 1 || !strings.Contains(mails[0], "required") {
		t.Errorf("got the emails %q, want the required one", mails)
	}
}
