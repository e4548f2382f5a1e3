package messaging_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"herald/internal/recipients"
	"herald/internal/testing/await"
)

// reader is a user of a site, to whom one test case happens. Her notifications are written as "workspace/kind" or "kind".
type reader struct {
	mailSite
	id string
}

// change is something that a reader or her backend does.
type change func(r reader)

func preferencesPath(workspace string) string {
	if workspace == "" {
		return "/preferences"
	}

	return "/preferences/workspaces/" + workspace
}

func chooses(workspace, patch string) change {
	return func(r reader) { r.expect(r.as(r.id, "PATCH", preferencesPath(workspace), patch), 200) }
}

func switchesOff(workspace, pattern string) change {
	return chooses(workspace, `{"channels":{"`+pattern+`":{"email":false}}}`)
}

func backendSends(method, path, body string) change {
	return func(r reader) { r.call(method, "/users/"+r.id+path, body) }
}

func unsubscribes(scope recipients.UnsubscribeScope) change {
	return func(r reader) {
		if _, err := r.preferences().UnsubscribeFrom(r.t.Context(), r.id, scope); err != nil {
			r.t.Fatal(err)
		}
	}
}

func reports(event string) change {
	return func(r reader) {
		r.notify("earlier", "earlier", byEmail)
		r.settledRow("earlier")
		r.call("POST", "/email/events", `{"email":"`+r.id+`@example.com","type":"`+event+`","detail":"550 5.1.1 no such user"}`)
	}
}

var (
	fromAll     = unsubscribes(recipients.UnsubscribeScope{})
	fromAcme    = unsubscribes(recipients.UnsubscribeScope{Workspace: "acme"})
	fromComment = unsubscribes(recipients.UnsubscribeScope{Kind: "comment.new"})
)

func (s mailSite) newReader(id string, changes ...change) reader {
	r := reader{s, id}
	r.call("PUT", "/users/"+id+"/contact", `{"email":"`+id+`@example.com"}`)

	for _, apply := range changes {
		apply(r)
	}

	return r
}

func (r reader) notify(notification, ref, more string) {
	fields := fmt.Sprintf(`"userId":%q,"about":"issue","ref":%q`, r.id, ref)

	workspace, kind, scoped := strings.Cut(notification, "/")
	if scoped {
		fields += `,"workspace":"` + workspace + `"`
	} else {
		kind = notification
	}
	if kind != "" {
		fields += `,"kind":"` + kind + `"`
	}

	r.publish("text-"+ref+"-end", fields+more)
}

func (r reader) settledRow(ref string) (row timelineRow) {
	await.True(r.t, r.id+"'s notification "+ref, func() bool {
		rows := r.timeline(r.id)
		i := slices.IndexFunc(rows, func(row timelineRow) bool { return row.Ref == ref })
		if i < 0 {
			return false
		}

		row = rows[i]

		return row.Cause == "muted" || !slices.Contains([]string{"", "planned", "queued"}, row.Channels.Email.Reason)
	})

	return row
}

// wasMailed waits until the notification's fallback has ended.
func (r reader) wasMailed(ref string) bool {
	r.settledRow(ref)

	return slices.ContainsFunc(r.server.Messages(), func(text string) bool {
		return strings.Contains(text, "To: <"+r.id+"@example.com>") && strings.Contains(text, "text-"+ref+"-end")
	})
}

func TestFollowingTheAdviceEndsTheWholeCause(t *testing.T) {
	kinds := filepath.Join(t.TempDir(), "kinds.json")
	const catalogue = `[{"kind":"like.*","default":{"email":false}},{"kind":"tip.*","default":{"inbox":false}},
		{"kind":"ad.*","default":{"email":false}},{"kind":"ad.partner","default":{"email":false}}]`
	if err := os.WriteFile(kinds, []byte(catalogue), 0o600); err != nil {
		t.Fatal(err)
	}

	var unmutedInApp atomic.Bool
	app := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path == "/fetched" && !unmutedInApp.Load() {
			_, _ = io.WriteString(w, `{"muted":["comment.*"]}`)
			return
		}

		w.WriteHeader(http.StatusNoContent)
	}))
	t.Cleanup(app.Close)

	s := startTimelineSite(t, "HERALD_KINDS_FILE="+kinds, "HERALD_EMAIL_RATE=off",
		"HERALD_RECIPIENTS_URL="+app.URL+"/{userId}", "HERALD_RECIPIENTS_TIMEOUT=10s", "HERALD_RECIPIENTS_TTL=1h")

	type changes = []change
	noAddress := backendSends("DELETE", "/contact", "")

	// The advice is that for the first notification in arrive.
	cases := map[string]struct {
		causes          changes
		arrive, stayOff string
	}{
		"all":              {changes{fromAll}, "comment.new news acme/news", "like.new"},
		"all-in-workspace": {changes{fromAll, fromComment, fromAcme}, "beta/news mention", "comment.new acme/news"},
		"all-then-kind":    {changes{fromAll, switchesOff("", "news")}, "comment.new mention", "news"},
		"kind-then-all":    {changes{switchesOff("", "news"), fromAll}, "comment.new mention", "news like.new"},
		"own-and-all":      {changes{switchesOff("", "news"), switchesOff("", "mention"), fromAll}, "news comment.new", "mention"},
		"own-in-acme":      {changes{switchesOff("acme", "news"), fromAcme}, "acme/mention news", "acme/news"},
		"complaint":        {changes{reports("complaint")}, "comment.new acme/news", "like.new"},
		"workspace":        {changes{switchesOff("", "news"), fromAcme}, "acme/comment.new acme/mention", "acme/news acme/like.new"},
		"kind":             {changes{fromComment, switchesOff("", "news")}, "comment.new acme/comment.new", "news"},
		"kind-and-opt-in":  {changes{fromComment, chooses("acme", `{"channels":{"*":{"email":true}}}`)}, "acme/comment.new comment.new", ""},
		"stacked":          {changes{fromAll, fromComment, fromAcme}, "acme/comment.new acme/news comment.new news", "like.new acme/like.new"},
		"pattern":          {changes{switchesOff("", "comment.*"), switchesOff("", "comment.old")}, "comment.new comment.edit", "comment.old"},
		"pattern-in-acme":  {changes{switchesOff("acme", "*"), switchesOff("", "news")}, "acme/comment.new acme/mention", "acme/news"},
		"by-backend":       {changes{backendSends("PUT", "/preferences", `{"channels":{"*":{"email":false}}}`)}, "comment.new news", "like.new"},
		"no-kind":          {changes{fromAll}, "acme/ news", "like.new"},
		"default":          {nil, "like.new like.old", "ad.own"},
		"default-nested":   {nil, "ad.own", "ad.partner"},
		"default-and-all":  {changes{fromAll}, "like.new news", "ad.own"},
		"default-inbox":    {nil, "tip.new tip.old", "like.new"},
		"muted":            {changes{chooses("", `{"muted":["comment.*","news"]}`)}, "comment.new comment.edit", "news"},
		"muted-and-all":    {changes{chooses("", `{"muted":["comment.*"]}`), fromAll}, "comment.new news", "like.new"},
		"muted-all":        {changes{chooses("", `{"muted":["*"]}`)}, "comment.new news", "tip.new"},
		"inbox-off":        {changes{chooses("", `{"channels":{"comment.*":{"inbox":false}}}`)}, "comment.new comment.edit", ""},
		"muted-twice":      {changes{chooses("", `{"muted":["comment.*"]}`), chooses("acme", `{"muted":["*"]}`)}, "acme/comment.new acme/news comment.edit", ""},
		"muted-thing":      {changes{backendSends("PUT", "/inbox/mutes/issue?workspace=acme", ""), backendSends("PUT", "/inbox/mutes/issue", "")}, "acme/news", "news"},
		"fetched":          {nil, "comment.new comment.edit", ""},
		"no-address":       {changes{noAddress}, "news", ""},
		"all-no-address":   {changes{fromAll, noAddress}, "news mention", ""},
		"suppressed":       {changes{reports("bounce")}, "news mention", ""},
		"all-suppressed":   {changes{reports("bounce"), fromAll}, "news mention", ""},
		"acked":            {changes{fromAll}, "news mention", ""},
	}

	for id, c := range cases {
		s.newReader(id, c.causes...).notify(strings.Fields(c.arrive)[0], "first", `,"fallback":{"after":1,"unless":"read","via":["email"]}`)
	}

	advice := map[string]string{}
	for id := range cases {
		r := reader{s, id}
		if r.wasMailed("first") {
			t.Fatalf("%s: the cause has not stopped the email", id)
		}

		row := r.settledRow("first")
		if id == "acked" {
			s.expect(s.as(id, "POST", "/inbox/ack", fmt.Sprintf(`{"upTo":%d}`, row.ID)), 200)
			row = r.settledRow("first")
		}
		advice[id] = row.Advice

		if strings.Contains(row.Advice, "Unmute this kind in your backend") {
			unmutedInApp.Store(true)
		}
		if strings.Contains(row.Advice, "address with PUT /users/<id>/contact") {
			s.call("PUT", "/users/"+id+"/contact", `{"email":"other@example.com"}`)
			s.call("PUT", "/users/"+id+"/contact", `{"email":"`+id+`@example.com"}`)
		}
		s.follow(row.Advice)
	}

	for id, c := range cases {
		for i, notification := range strings.Fields(c.arrive + " " + c.stayOff) {
			reader{s, id}.notify(notification, fmt.Sprint("next", i), byEmail)
		}
	}

	for id, c := range cases {
		for i, notification := range strings.Fields(c.arrive + " " + c.stayOff) {
			want := i < len(strings.Fields(c.arrive))
			if got := (reader{s, id}).wasMailed(fmt.Sprint("next", i)); got != want {
				t.Errorf("%s: %s was mailed: %v, after %q", id, notification, got, advice[id])
			}
		}
	}
}

func TestAdviceUnmutesANotificationWithoutLabels(t *testing.T) {
	s := startTimelineSite(t)
	s.newReader("ana", chooses("", `{"muted":["*"]}`))
	s.publish("x", `"userId":"ana"`)

	s.follow(s.settled("ana").Advice)

	if body := s.publish("x", `"userId":"ana"`); strings.Contains(body, "skipped") {
		t.Errorf("the next publish returns %s", body)
	}
}

func TestBackendIsWarnedWhenAnUnsubscribeOverrulesIt(t *testing.T) {
	s := startTimelineSite(t)

	type changes = []change
	const (
		allOn     = `{"channels":{"*":{"email":true}}}`
		commentOn = `{"channels":{"comment.new":{"email":true}}}`
	)
	optsIn := chooses("acme", `{"channels":{"*":{"email":true},"news":{"email":false}}}`)

	for id, c := range map[string]struct {
		before          changes
		workspace, body string
		warns           bool
	}{
		"all":            {changes{fromAll}, "acme", allOn, true},
		"complaint":      {changes{reports("complaint")}, "acme", allOn, true},
		"panel":          {changes{switchesOff("", "*")}, "acme", commentOn, true},
		"prefix":         {changes{fromAll}, "acme", `{"channels":{"comment.*":{"email":true}}}`, true},
		"retry":          {changes{fromAll, backendSends("PATCH", "/preferences/workspaces/acme", allOn)}, "acme", allOn, true},
		"general":        {changes{fromAll}, "", allOn, true},
		"general-kind":   {changes{fromAll}, "", commentOn, true},
		"workspace":      {changes{fromAcme}, "acme", allOn, true},
		"workspace-kind": {changes{fromAcme}, "acme", commentOn, true},
		"kind":           {changes{fromComment}, "", commentOn, true},
		"kind-in-acme":   {changes{fromComment}, "acme", commentOn, true},

		"subscribed":      {nil, "acme", allOn, false},
		"own-switch":      {changes{backendSends("PUT", "/preferences", `{"channels":{"*":{"email":false}}}`)}, "acme", allOn, false},
		"off":             {changes{fromAll}, "acme", `{"channels":{"*":{"email":false,"webpush":true}}}`, false},
		"schedule":        {changes{fromAll}, "acme", `{"emailSchedule":{"*":"daily"}}`, false},
		"unrelated":       {changes{fromAll, optsIn}, "acme", `{"muted":["tips"]}`, false},
		"other-workspace": {changes{fromAcme}, "beta", allOn, false},
		"kind-stays-off":  {changes{fromComment}, "acme", allOn, false},
	} {
		for _, method := range []string{"PUT", "PATCH"} {
			r := s.newReader(strings.ToLower(method)+id, c.before...)
			body := s.call(method, "/users/"+r.id+preferencesPath(c.workspace), c.body)
			if strings.Contains(body, "is ignored where the user has unsubscribed") != c.warns || strings.Contains(body, "/resubscribe") != c.warns {
				t.Errorf("%s %s returns %s", method, id, body)
			}
		}
	}

	s.newReader("removal", fromAcme)
	s.call("PATCH", "/users/removal/preferences/workspaces/acme", `{"channels":null}`, "null does not remove an unsubscribe", "/resubscribe")

	r := s.newReader("herself", fromAll)
	if a := s.as(r.id, "PUT", preferencesPath("acme"), allOn); a.Status != 200 || strings.Contains(a.Body, "warnings") {
		t.Errorf("the user's own write returns %d %s", a.Status, a.Body)
	}

	r = reader{s, "patchcomplaint"}
	r.notify("acme/news", "next", byEmail)
	if r.wasMailed("next") {
		t.Error("the write has ended the unsubscribe")
	}
}

func TestAdviceLeavesOutMutesThatAKindIgnores(t *testing.T) {
	kinds := filepath.Join(t.TempDir(), "kinds.json")
	if err := os.WriteFile(kinds, []byte(`[{"kind":"mention","ignoreMutes":true}]`), 0o600); err != nil {
		t.Fatal(err)
	}

	s := startTimelineSite(t, "HERALD_KINDS_FILE="+kinds)
	r := s.newReader("ana", backendSends("PUT", "/inbox/mutes?about=issue", ""), chooses("", `{"muted":["mention"]}`))
	r.notify("mention", "first", byEmail)

	advice := r.settledRow("first").Advice
	if !strings.Contains(advice, "unmute this kind") || strings.Contains(advice, "issue") {
		t.Errorf("while the kind is muted: %s", advice)
	}

	s.follow(advice)
	if advice := r.settledRow("first").Advice; !strings.Contains(advice, "ignores mutes") {
		t.Errorf("while only the thing is muted: %s", advice)
	}

	r.notify("mention", "second", byEmail)
	if !r.wasMailed("second") {
		t.Error("following the advice brought no email")
	}
}
