package messaging_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"testing"
	"time"
)

func TestPushReplacesOnlyThoseOfItsOwnGroup(t *testing.T) {
	s := startChannelSite(t)
	s.addUsers("ana")

	push := func(kind, more string) {
		s.send("ana", "a", kind, `,"about":"issue"`+inOneGroup+fallbackField("1s", "", "webpush", "mobile")+more)
		s.mailedNow()
	}

	push("mention", "")
	s.call("POST", "/users/ana/inbox/read", `{"about":"issue"}`)
	push("mention", "") // a new group without a split keeps the tag
	push("comment", "")
	push("comment", "")
	push("mention", `,"ttl":"10m"`)
	push("mention", `,"ttl":"10m"`)
	s.moveTo(s.now().Add(20 * time.Minute))
	push("mention", "") // the earlier mention is still unread

	tags := map[string][]string{}
	for _, m := range s.browsers["ana"].Messages() {
		var payload struct{ Notification struct{ Tag string } }
		if err := json.Unmarshal([]byte(m.Payload), &payload); err != nil {
			t.Fatal(err)
		}

		tags["browser"] = append(tags["browser"], payload.Notification.Tag)
		tags["push service"] = append(tags["push service"], m.Header.Get("Topic"))
	}
	for _, p := range s.expo.Pushes() {
		tags["phone"] = append(tags["phone"], p.Collapse)
	}

	for _, place := range []string{"browser", "push service", "phone"} {
		var firstWithTag []int
		for _, tag := range tags[place] {
			firstWithTag = append(firstWithTag, slices.Index(tags[place], tag))
		}

		if !slices.Equal(firstWithTag, []int{0, 0, 2, 2, 4, 4, 6}) {
			t.Errorf("the %s got the tags %q", place, tags[place])
		}
	}
}

func TestBroadcastsAndScheduledEventsSplitAGroup(t *testing.T) {
	s := startChannelSite(t)
	audiences := map[string]string{"copy": `"topics":[%q]`, "later": `"userId":%q,"delay":"1s"`, "latercopy": `"topics":[%q],"delay":"1s"`}

	var mails []string
	for name, audience := range audiences {
		s.addUsers(name+"-ttl", name+"-buttons")

		s.send(name+"-ttl", "a", "mention", inOneGroup+inAnHour)
		s.publish("note_b", fmt.Sprintf(audience, name+"-ttl")+inOneGroup+`,"kind":"mention","ttl":"10m"`)
		mails = append(mails, name+"-ttl: a")

		s.call("POST", "/notify", `{"userId":"`+name+`-buttons","kind":"approval","message":{"actions":[{"id":"yes","label":"Yes"}]}`+inOneGroup+`}`)
		s.publish("note_b", fmt.Sprintf(audience, name+"-buttons")+inOneGroup+`,"kind":"comment"`)
	}

	for name := range audiences {
		s.awaitInbox(name+"-ttl", "note_b")
		s.lists("/users/"+name+"-ttl/inbox", "note_a×1 note_b×1")

		s.awaitInbox(name+"-buttons", "note_b")
		s.call("GET", "/users/"+name+"-buttons/inbox", "", `"actions"`)
	}

	slices.Sort(mails)
	s.mailedBy(s.now().Add(time.Hour), mails...)
}
