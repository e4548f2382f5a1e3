package app_test

import (
	"strings"
	"testing"

	"herald/internal/testing/await"
)

func TestReadOnlyPreferenceFieldsWarnUnlessTheyWereRead(t *testing.T) {
	t.Parallel()
	m := newMailroom(t)

	for body, field := range map[string]string{
		`{"kinds":{"*":{"email":false}}}`:              "kinds",
		`{"kinds":[{"kind":"comment","email":false}]}`: "kinds",
		`{"kinds":["comment"]}`:                        "kinds",
		`{"options":{"digestAt":"09:00"}}`:             "options",
		`{"extraChannels":{"mobile":false}}`:           "extraChannels",
		`{"unsubscribed":["*"]}`:                       "unsubscribed",
		`{"unsubscribed":true}`:                        "unsubscribed",
	} {
		for _, method := range []string{"PATCH", "PUT"} {
			expectAnswer(t, m.g.Backend(method, "/users/ana/preferences", body), 200, `"warnings":["`+field+` is ignored`)
		}
	}

	read := succeed(t, m.g, "GET", "/users/ana/preferences?include=options", "").Body
	if response := succeed(t, m.g, "PUT", "/users/ana/preferences", read).Body; strings.Contains(response, "warnings") {
		t.Errorf("sending back %s gives %s", read, response)
	}
}

func TestMarkingTakesKindLikeKinds(t *testing.T) {
	t.Parallel()
	m := newMailroom(t)

	for _, kind := range []string{"a", "b", "c"} {
		publishKind(m.g, kind)
	}

	expectAnswer(t, m.g.Backend("POST", "/users/ana/inbox/read", `{"kind":null}`), 400, "kind")
	expectAnswer(t, m.g.Backend("POST", "/users/ana/inbox/read", `{"kind":"a"}`), 200, `"unread":2`)
	expectAnswer(t, m.g.Backend("POST", "/users/ana/inbox/read", `{"kind":"b","kinds":["c"]}`), 200, `"unread":0`)
}

func TestListsTakeKindsLikeKind(t *testing.T) {
	t.Parallel()
	m := newMailroom(t)

	publishKind(m.g, "a")
	publishKind(m.g, "b")

	expectAnswer(t, m.g.Backend("GET", "/users/ana/inbox/counts?kinds=a", ""), 200, `"kinds":{"a":1}`)
	if list := succeed(t, m.g, "GET", "/users/ana/inbox?kinds=a", "").Body; strings.Count(list, `"message"`) != 1 {
		t.Errorf("the list is %s", list)
	}
}

func TestPublishRejectsItsOptionsInTheQuery(t *testing.T) {
	t.Parallel()
	m := newMailroom(t)

	for _, name := range []string{"delay", "deliverAt", "ttl"} {
		expectAnswer(t, m.g.Backend("POST", "/notify?"+name+"=1h", `{"userId":"ana","message":1}`), 400, name+" in the query is not supported")
	}
}

func TestSendingCountsWhatIsNotDue(t *testing.T) {
	t.Parallel()

	const allDay = `{"quietHours":{"from":"00:00","to":"24:00","timezone":"UTC"}}`

	for name, c := range map[string]struct {
		preferences, fallback, reason string
		least, most                   int
	}{
		"a delay":        {`{}`, `"after":"1h"`, "", 40, 40},
		"a digest":       {`{}`, `"after":1,"digest":"1h"`, "digest", 1, 41},
		"a daily digest": {`{"emailSchedule":{"*":"daily"}}`, `"after":1`, "digest", 1, 41},
		"quiet hours":    {allDay, `"after":1`, "quiet", 1, 81},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			m := newMailroom(t)
			succeed(t, m.g, "PUT", "/users/ana/preferences", c.preferences)

			if n := *m.sending().NotDue; n != 0 {
				t.Errorf("%d before the first notification", n)
			}

			m.publishMany(40, `"fallback":{"via":["email"],`+c.fallback+`}`)
			await.True(t, "the timeline to have the reason", func() bool {
				return strings.Count(succeed(t, m.g, "GET", "/users/ana/timeline?limit=50", "").Body, `"reason":"`+c.reason) >= 40
			})

			if n := *m.sending().NotDue; n < c.least || n > c.most {
				t.Errorf("notDue is %d, want %d to %d", n, c.least, c.most)
			}
		})
	}
}

func TestNotDueReturnsToZeroOnceEverythingIsSent(t *testing.T) {
	t.Parallel()
	m := newMailroom(t)

	m.publishMany(3, `"fallback":{"after":1,"via":["email"],"digest":1}`)
	await.True(t, "the digest", func() bool { return len(m.mock.Messages()) > 0 })
	await.True(t, "nothing to be left", func() bool { return *m.sending().NotDue == 0 })
}
