package messaging_test

import (
	"fmt"
	"os"
	"regexp"
	"strings"
	"testing"
	"time"

	"herald/internal/testing/gatewaytest"
)

const inOneGroup = `,"group":{"key":"g"}`

func TestKindsWithOneKeyHaveTheirOwnItemsAndEmails(t *testing.T) {
	d := startDigestSite(t)
	d.addReader("ana")
	const fields = inOneGroup + `,"fallback":{"after":"1h","unless":"read","via":["email"]}`

	d.send("ana", "a", "mention", fields)
	d.send("ana", "b", "comment", fields)
	d.send("ana", "c", "mention", fields)
	d.send("ana", "d", "comment", fields)

	d.lists("/users/ana/inbox?kind=mention", "note_c×2")
	d.mailedAt(d.now().Add(time.Hour), "ana: a c", "ana: b d")
}

func TestAuthorOfACountedEventLeavesTheInboxAndTheEmail(t *testing.T) {
	d := startDigestSite(t)
	d.addReader("ana")

	var third gatewaytest.Receipt
	for i, author := range strings.Fields("Bo Bo Mallory Bo Cy Bo Cy Bo Cy Bo") {
		fields := `"userId":"ana","group":{"key":"g","actor":{"id":%q,"name":%[1]q}},"fallback":{"after":"1h","unless":"read","via":["email"]}`

		response := d.publish("note_a", fmt.Sprintf(fields, author))
		if i == 2 {
			gatewaytest.Answer{Body: response}.Decode(t, &third)
		}
	}

	d.call("GET", "/users/ana/inbox", "", "Mallory")
	d.call("DELETE", fmt.Sprint("/users/ana/notifications/", third.ID), "", `{"recalled":1}`)
	d.call("GET", "/users/ana/inbox", "", `"count":9,"actorCount":2,"actors":[{"id":"Bo","name":"Bo"},{"id":"Cy","name":"Cy"}]`)

	d.mailedAt(d.now().Add(time.Hour), "ana: a")
	if email := d.mail.Messages()[0]; strings.Contains(email, "Mallory") || !strings.Contains(email, "Bo and Cy") {
		t.Error(email)
	}
}

func TestShortLivedEventLeavesTheEmailOfAnotherKind(t *testing.T) {
	d := startDigestSite(t)
	d.addReader("ana")

	d.send("ana", "mention", "mention", inOneGroup+`,"fallback":{"after":"1h","unless":"read","via":["email"]}`)
	d.send("ana", "typing", "typing", inOneGroup+`,"ttl":"5s"`)

	d.mailedAt(d.now().Add(time.Hour), "ana: mention")
	d.lists("/users/ana/inbox", "note_mention×1")
}

func TestShortLivedEventsLeaveTheMessagesOfTheirOwnKind(t *testing.T) {
	for _, wait := range []string{`"after":"1h"`, `"after":1,"digest":"1h"`} {
		t.Run(wait, func(t *testing.T) {
			d := startDigestSite(t)
			d.addReader("ana")
			fallback := `,"fallback":{"unless":"read","via":["email"],` + wait + `}`

			d.send("ana", "a", "comment", inOneGroup+fallback)
			d.mailedNow()
			d.send("ana", "brief", "comment", inOneGroup+`,"ttl":"10m"`)
			d.send("ana", "b", "comment", inOneGroup)
			d.send("ana", "briefer", "comment", inOneGroup+`,"ttl":"5m"`)

			d.mailedAt(d.now().Add(time.Hour), "ana: a")
			d.lists("/users/ana/inbox", "note_a×1 note_b×2")
		})
	}
}

func TestDigestListsBothGroupsOfOneKey(t *testing.T) {
	d := startDigestSite(t)
	d.addReader("ana")
	const inDigest = inOneGroup + `,"fallback":{"after":1,"unless":"read","via":["email"],"digest":"1h"}`

	d.send("ana", "a", "mention", inDigest)
	d.mailedNow()

	d.send("ana", "b", "mention", inOneGroup) // replaces the item that has joined
	d.send("ana", "c", "mention", inDigest+`,"ttl":"3h"`)
	d.mailedNow()

	d.lists("/users/ana/inbox", "note_b×2 note_c×1")
	d.mailedAt(d.now().Add(time.Hour), "ana: a b c")
}

// broadcastComment returns the broadcast's id once Ana has its copy.
func (s site) broadcastComment(text, more string) string {
	s.t.Helper()

	receipt := s.publish(text, `"topics":["t"]`+more)
	s.awaitInbox("ana", text)

	return regexp.MustCompile(`"broadcast":"(\w+)"`).FindStringSubmatch(receipt)[1]
}

func TestRunbookForABadBroadcastLeavesTheGoodComments(t *testing.T) {
	d := startDigestSite(t)
	d.addReader("ana")
	d.call("POST", "/topics/t/members", `{"add":["ana"]}`)

	manual, err := os.ReadFile("../../docs/pause-sending.md")
	if err != nil {
		t.Fatal(err)
	}
	_, runbook, _ := strings.Cut(string(manual), "## Recall a wrong broadcast")
	path := regexp.MustCompile("Recall it with `DELETE (\\S+)`").FindStringSubmatch(runbook)[1]

	const fields = inOneGroup + `,"fallback":{"after":"1h","unless":"read","via":["email"]}`
	d.broadcastComment("note_good", fields)
	bad := d.broadcastComment("note_bad", fields)

	response := d.call("DELETE", strings.Replace(path, "<id>", bad, 1), "")
	if strings.Contains(response, "warnings") {
		t.Error(response)
	}

	d.awaitInbox("ana", "note_good")
	d.mailedAt(d.now().Add(time.Hour), "ana: good")
}

func TestRecallOfAGroupedBroadcastKeepsTheOtherEvents(t *testing.T) {
	s := startMailSite(t)
	s.call("POST", "/topics/t/members", `{"add":["ana"]}`)

	s.broadcastComment("note_good", inOneGroup)
	response := s.call("DELETE", "/broadcasts/"+s.broadcastComment("note_bad", inOneGroup), "")
	if strings.Contains(response, "warnings") {
		t.Error(response)
	}

	s.awaitInbox("ana", "note_good")
}
