package messaging_test

import (
	"testing"

	"herald/internal/recipients"
	"herald/internal/testing/gatewaytest"
)

func (r reader) turnOn(body string) gatewaytest.Answer {
	return r.as(r.id, "POST", "/preferences/resubscribe", body)
}

func TestTurnOnEndsOneUnsubscribeAndRestoresWhatItReplaced(t *testing.T) {
	s := startTimelineSite(t, "HERALD_EMAIL_RATE=off")

	type changes = []change
	const (
		all         = `{"kind":"*"}`
		acme        = `{"workspace":"acme"}`
		comments    = `{"kind":"comment.new"}`
		everyKindOn = `{"channels":{"*":{"email":true}}}`
	)

	for id, c := range map[string]struct {
		before changes // it stays
		cause  change
		body   string
	}{
		"all":              {nil, fromAll, all},
		"panel":            {nil, switchesOff("", "*"), all},
		"complaint":        {changes{mailedEarlier}, complains, all},
		"kind":             {nil, fromComment, comments},
		"workspace":        {nil, fromAcme, acme},
		"all-of-three":     {changes{fromComment, fromAcme}, fromAll, all},
		"kind-of-two":      {changes{fromAcme}, fromComment, comments},
		"workspace-of-two": {changes{fromAll}, fromAcme, acme},
		"under-complaint":  {changes{mailedEarlier, complains}, fromAcme, acme},
		"every-kind":       {changes{chooses("", everyKindOn)}, fromAll, all},
		"every-kind-there": {changes{chooses("acme", everyKindOn)}, fromAcme, acme},
	} {
		r := s.newReader(id, ownChoices...)
		for _, apply := range c.before {
			apply(r)
		}
		want := r.switches()

		c.cause(r)
		s.expect(r.turnOn(c.body), 200, `"how":`)
		s.expect(r.turnOn(c.body), 200, `{"ended":[]}`)

		if got := r.switches(); got != want {
			t.Errorf("%s:\n got %s\nwant %s", id, got, want)
		}
	}
}

func TestTurnOnBringsTheEmailThatItNames(t *testing.T) {
	s := startTimelineSite(t, "HERALD_EMAIL_RATE=off")

	for id, c := range map[string]struct {
		causes []change
		body   string
	}{
		"no-record":         {[]change{onOldNode(fromAll)}, `{"kind":"*"}`},
		"kind-was-off":      {[]change{switchesOff("", "news"), unsubscribes(recipients.UnsubscribeScope{Kind: "news"})}, `{"kind":"news"}`},
		"workspace-was-off": {[]change{switchesOff("acme", "*"), fromAcme}, `{"workspace":"acme"}`},
	} {
		r := s.newReader(id, c.causes...)
		s.expect(r.turnOn(c.body), 200)

		r.notify("acme/news", "next", byEmail)
		if !r.wasMailed("next") {
			t.Errorf("%s: no email has come", id)
		}
	}
}

func TestTurnOnMustNameOneOfTheUsersUnsubscribes(t *testing.T) {
	s := startTimelineSite(t)
	ana := s.newReader("ana", fromAll)
	want := ana.switches()

	for body, problem := range map[string]string{
		`{}`: "kind or workspace", `{"kind":""}`: "kind", `{"workspace":""}`: "workspace",
		`{"kind":"*","userAsked":true}`: "not a known field",
	} {
		s.expect(ana.turnOn(body), 400, problem)
	}
	s.expect(s.Do("POST", "/preferences/resubscribe", `{"kind":"*"}`), 401)
	s.expect(s.newReader("bo").turnOn(`{"kind":"*"}`), 200, `{"ended":[]}`)

	if got := ana.switches(); got != want {
		t.Errorf("\n got %s\nwant %s", got, want)
	}
}

func TestTurnOnLeavesOffWhatWasOnOnlyByException(t *testing.T) {
	const (
		commentsOff = `{"channels":{"comment.*":{"email":false}}}`
		allOn       = `{"channels":{"*":{"email":true}}}`
	)

	s := startReaderSiteWith(t, nestedEntries)
	_, link := s.mail(`"kind":"comment.new","workspace":"acme"`)

	for _, c := range []struct{ general, inAcme, choice, body string }{
		{commentsOff, `{"channels":{"comment.*":{"email":true}}}`, "entry", `{"kind":"comment.*"}`},
		{commentsOff, allOn, "entry", `{"kind":"comment.*"}`},
		{`{"channels":{"comment.*":{"email":false},"comment.new":{"email":true}}}`, `{}`, "entry", `{"kind":"comment.*"}`},
		{`{"channels":{"comment.new":{"email":false}}}`, allOn, "kind", `{"kind":"comment.new"}`},
		{`{}`, `{"channels":{"*":{"email":false},"comment.new":{"email":true}}}`, "workspace", `{"workspace":"acme"}`},
	} {
		s.call("PUT", anasGeneral, c.general)
		s.call("PUT", anasAcme, c.inAcme)
		general, inAcme := s.call("GET", anasGeneral, ""), s.call("GET", anasAcme, "")

		s.expect(s.post(link, "entries=comment.*&only="+c.choice), 200)
		s.gets("acme", map[string]string{"comment.new": "off"})
		s.expect(s.as("ana", "POST", "/preferences/resubscribe", c.body), 200)

		s.has(anasGeneral, general)
		s.has(anasAcme, inAcme)
	}
}

func TestNoOptInOfANestedEntryOutlastsTheUnsubscribes(t *testing.T) {
	const comments, all = `{"kind":"comment.*"}`, `{"kind":"*"}`

	s := startReaderSiteWith(t, nestedEntries)
	_, link := s.mail(`"kind":"comment.new"`)
	general := s.call("GET", anasGeneral, "")

	s.press(link, stopComments)
	s.expect(s.as("ana", "POST", "/preferences/resubscribe", comments), 200)
	s.has(anasGeneral, general)

	for _, bodies := range [][]string{{all, comments}, {comments, all}, {""}} {
		s.press(link, stopComments)
		s.press(link, "Stop all emails")
		for _, body := range bodies {
			s.call("POST", "/users/ana/resubscribe", body)
		}

		if got := s.call("GET", anasGeneral, ""); got != general {
			t.Errorf("after %q: %s", bodies, got)
		}
		s.call("PUT", anasGeneral, `{}`)
	}
}
