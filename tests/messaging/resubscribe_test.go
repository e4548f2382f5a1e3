package messaging_test

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"

	"herald/internal/recipients"
	"herald/internal/redis/redisx"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
)

func (r reader) resubscribe(body string) gatewaytest.Answer {
	return r.Backend("POST", "/users/"+r.id+"/resubscribe", body)
}

// switches returns the general preferences and those for acme.
func (r reader) switches() string {
	general := r.call("GET", "/users/"+r.id+"/preferences", "")
	acme := r.call("GET", "/users/"+r.id+"/preferences/workspaces/acme", "")

	return strings.TrimSpace(general) + " " + strings.TrimSpace(acme)
}

func (r reader) originsKey() string { return redisx.Keyspace{}.UserKey(r.id, "unsubscribes1") }

// onOldNode makes a change as release 0.7.0 would, which leaves the records of unsubscribes as they are.
func onOldNode(apply change) change {
	return func(r reader) {
		ctx := r.t.Context()
		records := r.rdb.HGetAll(ctx, r.originsKey()).Val()

		apply(r)

		r.rdb.Del(ctx, r.originsKey())
		for field, record := range records {
			r.rdb.HSet(ctx, r.originsKey(), field, record)
		}
	}
}

// mailedEarlier lets a later complaint be about an e-mail.
func mailedEarlier(r reader) {
	r.notify("earlier", "earlier", byEmail)
	r.settledRow("earlier")
}

func complains(r reader) {
	r.call("POST", "/email/events", `{"email":"`+r.id+`@example.com","type":"complaint"}`)
}

var ownChoices = []change{
	chooses("", `{"muted":["tips"],"channels":{"news":{"email":false},"comment.new":{"email":true,"webpush":false}}}`),
	chooses("acme", `{"channels":{"news":{"email":true},"comment.new":{"email":true},"like":{"email":false}}}`),
}

func TestResubscribeRestoresTheSwitches(t *testing.T) {
	s := startTimelineSite(t, "HERALD_EMAIL_RATE=off")

	type changes = []change
	byBackend := backendSends("PATCH", "/preferences", `{"channels":{"*":{"email":false}}}`)
	fromNews := unsubscribes(recipients.UnsubscribeScope{Kind: "news"})
	ends := func(body string) change { return backendSends("POST", "/resubscribe", body) }

	for id, c := range map[string]struct {
		causes changes
		ended  string
	}{
		"link":            {changes{fromAll}, "link"},
		"twice":           {changes{fromAll, fromAll}, "link"},
		"panel":           {changes{switchesOff("", "*")}, "panel"},
		"backend":         {changes{byBackend}, "backend"},
		"backend-link":    {changes{byBackend, fromAll}, "link"},
		"kind":            {changes{fromComment}, "link"},
		"kind-was-off":    {changes{fromNews}, "link"},
		"workspace":       {changes{fromAcme}, "link"},
		"narrow-first":    {changes{fromComment, fromAcme, fromAll}, "link link link"},
		"wide-first":      {changes{fromAll, fromAcme, fromComment, fromNews}, "link link link link"},
		"workspace-ended": {changes{fromAcme, fromAll, ends(`{"workspace":"acme"}`)}, "link"},
		"all-ended":       {changes{fromAll, fromAcme, fromNews, ends(`{"kind":"*"}`)}, "link link"},
		"old-write":       {changes{fromAll, onOldNode(chooses("", `{"muted":["tips"]}`))}, "link"},
		"complaint":       {changes{mailedEarlier, complains}, "complaint"},
		"link-complaint":  {changes{mailedEarlier, fromAll, complains, fromAll}, "complaint"},
		"old-complaint":   {changes{mailedEarlier, fromAll, onOldNode(complains)}, "complaint"},
		"ended-complaint": {changes{mailedEarlier, complains, ends(`{"userAsked":true}`), fromAll}, "link"},
	} {
		r := s.newReader(id, ownChoices...)
		want := r.switches()
		for _, apply := range c.causes {
			apply(r)
		}

		body := ""
		if c.ended == "complaint" {
			before := r.switches()
			s.expect(r.resubscribe(""), 409, "needs_consent")
			if r.switches() != before {
				t.Errorf("%s: a rejected request has changed the preferences", id)
			}
			body = `{"userAsked":true}`
		}

		var response struct{ Ended []recipients.Unsubscribe }
		if err := json.Unmarshal([]byte(s.expect(r.resubscribe(body), 200)), &response); err != nil {
			t.Fatal(err)
		}

		var origins []string
		for _, u := range response.Ended {
			origins = append(origins, string(u.How))
		}
		if got := strings.Join(origins, " "); got != c.ended || response.Ended[0].At == 0 {
			t.Errorf("%s: ended %+v", id, response.Ended)
		}

		s.expect(r.resubscribe(""), 200, `{"ended":[]}`)
		if got := r.switches(); got != want {
			t.Errorf("%s:\n got %s\nwant %s", id, got, want)
		}
		if s.rdb.Exists(t.Context(), r.originsKey()).Val() != 0 {
			t.Errorf("%s: a record is left", id)
		}

		r.notify("acme/news", "next", byEmail)
		if !r.wasMailed("next") {
			t.Errorf("%s: no email has come", id)
		}
	}
}

func TestUnknownUnsubscribeNeedsConsent(t *testing.T) {
	s := startTimelineSite(t)

	turnsOn := chooses("", `{"channels":{"*":{"email":true}}}`)
	undoes := func(r reader) {
		token, err := r.preferences().UnsubscribeFrom(t.Context(), r.id, recipients.UnsubscribeScope{})
		if err != nil || r.preferences().Undo(t.Context(), r.id, token) != nil {
			t.Fatal("cannot unsubscribe and undo", err)
		}
	}

	for id, causes := range map[string][]change{
		"old":           {onOldNode(fromAll)},
		"old-kind":      {onOldNode(fromComment)},
		"link-on-top":   {onOldNode(fromAll), fromAll},
		"after-patch":   {fromAll, turnsOn, onOldNode(fromAll)},
		"after-undo":    {undoes, onOldNode(fromAll)},
		"after-backend": {backendSends("PUT", "/preferences", `{"channels":{"*":{"email":false}}}`), onOldNode(fromAll)},
	} {
		r := s.newReader(id, causes...)
		s.expect(r.resubscribe(`{"userAsked":false}`), 409, "needs_consent")
		s.expect(r.resubscribe(`{"userAsked":true}`), 200, `"how":"unknown"`)

		if got := r.switches(); got != "{} {}" {
			t.Errorf("%s: %s", id, got)
		}
	}
}

func TestResubscribeOfAWorkspaceLeavesTheUnsubscribeFromAll(t *testing.T) {
	s := startTimelineSite(t)
	r := s.newReader("ana", append(slices.Clone(ownChoices), fromAcme, fromAll)...)

	for body, field := range map[string]string{
		`{"workspace":""}`: "workspace", `{"workspaces":"acme"}`: "workspaces", `{"userAsked":"yes"}`: "userAsked",
		`{"kind":""}`: "kind", `{"kind":"","workspace":"b"}`: "kind", `[]`: "object",
	} {
		s.expect(r.resubscribe(body), 400, field)
	}
	s.expect(s.Backend("POST", "/users/ana/resubscribe?workspace=acme", ""), 400)

	s.expect(r.resubscribe(`{"workspace":"acme"}`), 200, `"workspace":"acme"`, "still unsubscribed from all email")

	r.notify("acme/news", "next", byEmail)
	if r.wasMailed("next") {
		t.Error("a restored opt-in has overridden the unsubscribe from all email")
	}
}

func TestResubscribeWorksInAFullRedisAndLeavesASuppression(t *testing.T) {
	s := startTimelineSite(t)
	r := s.newReader("ana", reports("bounce"), switchesOff("", "news"), chooses("", `{"channels":{"*":{"email":true}}}`))

	s.rdb.ConfigSet(t.Context(), "maxmemory", "1")
	fromAll(r)
	s.expect(r.resubscribe(""), 200, `"how":"link"`)
	s.rdb.ConfigSet(t.Context(), "maxmemory", "0")

	if got := r.switches(); got != `{"channels":{"news":{"email":false}}} {}` {
		t.Error(got)
	}
	s.call("GET", "/users/ana/contact", "", "bounced")
}

func TestExportKeepsTheOriginsOfUnsubscribes(t *testing.T) {
	s := startTimelineSite(t)
	ana := s.newReader("ana", ownChoices...)
	want := ana.switches()

	mailedEarlier(ana)
	fromAcme(ana)
	complains(ana)
	bo := s.newReader("bo", onOldNode(fromAll))

	records := s.exportRecords()
	s.call("DELETE", "/users/ana", "")
	s.call("DELETE", "/users/bo", "")
	s.importRecords(append(records, `{"type":"preferences","userId":"cy","preferences":{"channels":{"*":{"email":false}}}}`)...)

	s.expect(ana.resubscribe(""), 409)
	s.expect(bo.resubscribe(""), 409)
	s.expect(reader{s, "cy"}.resubscribe(""), 200, `"how":"import"`)
	s.expect(ana.resubscribe(`{"userAsked":true}`), 200, `"how":"complaint"`, `"how":"link"`)

	if got := ana.switches(); got != want {
		t.Errorf("\n got %s\nwant %s", got, want)
	}
}

func TestSupportResendsWhatWasMissed(t *testing.T) {
	const key = "support-key-0123456789"
	s := startTimelineSite(t, "HERALD_EMAIL_RATE=off", "HERALD_API_KEYS=backend:"+gatewaytest.Key+",maria:"+key+":support")

	support := func(method, path, body string) gatewaytest.Answer {
		admin := *s.Gateway
		admin.URL = s.AdminURL

		return admin.Do(method, path, body, "Herald-Key: "+key)
	}
	resend := func(body string) int {
		return strings.Count(s.expect(support("POST", "/resend-missed.json?user=ana", body), 200), `"id"`)
	}

	r := s.newReader("ana", reports("bounce"))
	for i := range 21 {
		r.notify("news", fmt.Sprint("missed", i), byEmail)
	}
	for i := range 21 {
		r.settledRow(fmt.Sprint("missed", i))
	}
	s.expect(s.as("ana", "POST", "/inbox/read", fmt.Sprintf(`{"upTo":%d}`, r.settledRow("earlier").ID)), 200)

	fromAll(r)
	r.notify("news", "declined", byEmail)
	declined := r.settledRow("declined").ID
	s.expect(support("GET", "/repairs.json?user=ana", ""), 200, `"how":"link"`, `"missed":[]`, `"stillOff":22`, `"suppressed":true`)
	s.expect(support("POST", "/resubscribe.json?user=ana", ""), 200)

	s.expect(support("POST", "/resend-missed.json?user=ana", ""), 409, "needs_consent")
	s.expect(support("POST", fmt.Sprintf("/resend?user=ana&channel=email&notification=%d", declined), ""), 409)
	path := fmt.Sprintf("/users/ana/notifications/%d/resend", declined)
	s.expect(s.Do("POST", path, `{"via":["email"]}`, "Authorization: Bearer "+key), 409)
	s.call("GET", "/users/ana/contact", "", "bounced")

	got := []int{resend(`{"liftSuppression":true}`), resend(""), resend(""), resend(`{"includeDeclined":true}`), resend(`{"includeDeclined":true}`)}
	if !slices.Equal(got, []int{20, 1, 0, 1, 0}) {
		t.Fatalf("resent %v", got)
	}

	await.True(t, "the emails", func() bool { return len(s.server.Messages()) >= 23 })
	if !r.wasMailed("declined") || !r.wasMailed("missed0") || len(s.server.Messages()) != 23 {
		t.Errorf("%d emails have come", len(s.server.Messages()))
	}

	s.call("GET", "/users/ana/timeline", "", "UTC by maria.", "resent via email by maria.")
	s.newReader("bo", fromAll)
	s.expect(support("POST", "/resubscribe.json?user=bo", ""), 200)
	s.call("GET", "/users/bo/timeline", "", "turned back on by maria.")
}

func TestResendOfWhatWasMissedIncludesEachKindOfAGroup(t *testing.T) {
	s := startTimelineSite(t, "HERALD_EMAIL_RATE=off")
	s.MixKinds()
	admin := *s.Gateway
	admin.URL = s.AdminURL

	const grouped = `,"group":{"key":"issue"}`
	for id, c := range map[string]struct {
		commentFallback string
		read            bool
		want            int
	}{"mention": {"", false, 1}, "both": {byEmail, false, 2}, "read": {byEmail, true, 0}} {
		r := reader{s, id}
		for _, ref := range []string{"older", "mention"} {
			r.notify("mention", ref, grouped+byEmail)
			r.settledRow(ref)
		}

		r.notify("comment", "comment", grouped+c.commentFallback)
		if c.commentFallback != "" {
			r.settledRow("comment")
		}
		if c.read {
			s.expect(s.as(id, "POST", "/inbox/read", fmt.Sprintf(`{"upTo":%d}`, r.settledRow("comment").ID)), 200)
		}

		s.newReader(id) // only now has the user an address
		for _, want := range []int{c.want, 0} {
			resent := s.expect(admin.Do("POST", "/resend-missed.json?user="+id, "", "Herald-Key: "+gatewaytest.Key), 200)
			if strings.Count(resent, `"id"`) != want {
				t.Fatalf("%s: got %s, want %d", id, resent, want)
			}
		}

		if !c.read {
			await.True(t, "the mention's email", func() bool { return r.wasMailed("mention") })
		}
	}
}
