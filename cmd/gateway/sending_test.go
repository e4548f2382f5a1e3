package main

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"herald/internal/app"
	"herald/sdk"
)

const floodedQueues = `{"paused":true,"channels":{
	"webpush":{"waiting":7,"oldestAgeMs":900,"flows":[{"workspace":"acme","kind":"reset","waiting":7}]},
	"mobile":{"waiting":0,"oldestAgeMs":0,"flows":[]},
	"email":{"waiting":2000,"oldestAgeMs":423400,"flows":[
		{"workspace":"acme","kind":"assigned","waiting":1500,"discarded":true},
		{"workspace":"acme","kind":null,"waiting":300,"digest":true},
		{"workspace":"acme","kind":"reset","waiting":40,"locked":true},
		{"workspace":"acme","kind":null,"waiting":20},
		{"workspace":null,"kind":"assigned","waiting":3},
		{"workspace":"\u001b[2J\u202e\n%s","kind":"a\" (locked)","waiting":1}]}}}`

// sendingRun is one run of `gateway sending` against a stub with floodedQueues.
type sendingRun struct {
	typed    string // by the user; without it, there is no terminal
	failures int    // how many POST requests get 503

	code     int
	out, err strings.Builder

	mu    sync.Mutex
	posts []string // path and body
}

func (r *sendingRun) ServeHTTP(w http.ResponseWriter, req *http.Request) {
	if req.Method == http.MethodGet {
		_, _ = io.WriteString(w, floodedQueues)
		return
	}

	r.mu.Lock()
	defer r.mu.Unlock()

	body, _ := io.ReadAll(req.Body)
	r.posts = append(r.posts, req.URL.Path+string(body))
	if len(r.posts) <= r.failures {
		w.WriteHeader(http.StatusServiceUnavailable)
	}
	fmt.Fprint(w, `{"before":1769851800000,"warnings":["a\u001b"]}`)
}

func (r *sendingRun) run(t *testing.T, args string) *sendingRun {
	t.Helper()
	server := httptest.NewServer(r)
	defer server.Close()

	commands, cfg := read(t, strings.Fields("sending --api-key=k --url="+server.URL+" "+args))
	con := console{in: strings.NewReader(r.typed), out: &r.out, err: &r.err, interactive: r.typed != ""}
	r.code = commands.Sending.run(cfg, con)

	return r
}

func TestSendingShowsQueuesWithNamesAsText(t *testing.T) {
	const want = `Email, push notifications and webhook fallbacks are paused on all nodes, until "gateway sending resume".

email: 2000 queued, the oldest due for 7m3s
  ███████████████░░░░░  1500  workspace "acme", kind "assigned" (discarded)
  ███░░░░░░░░░░░░░░░░░   300  workspace "acme", digests
  █░░░░░░░░░░░░░░░░░░░    40  workspace "acme", kind "reset" (locked)
  █░░░░░░░░░░░░░░░░░░░    20  workspace "acme", no kind
  █░░░░░░░░░░░░░░░░░░░     3  no workspace, kind "assigned"
  █░░░░░░░░░░░░░░░░░░░     1  workspace "\x1b[2J\u202e\n%s", kind "a\" (locked)"
  ██░░░░░░░░░░░░░░░░░░   136  other sources, retries and resends

mobile: nothing is queued

webpush: 7 queued, the oldest due for 1s
  ████████████████████  7  workspace "acme", kind "reset"
`
	if got := new(sendingRun).run(t, "").out.String(); got != want {
		t.Errorf("it prints\n%s\nwant\n%s", got, want)
	}

	got := new(sendingRun).run(t, "--json").out.String()
	if !strings.Contains(got, `{"workspace":null,"kind":"assigned","waiting":3}`) || strings.ContainsAny(got, "\x1b\u202e") {
		t.Errorf("with --json it prints %q", got)
	}
}

func TestDiscardSaysWhatMatchesAndSendsThatSelection(t *testing.T) {
	for _, c := range []struct{ flags, preview, body string }{
		{"--workspace acme --kind assigned", "about 1500 (email).", `{"kind":"assigned","workspace":"acme"}`},
		{"--workspace acme --kind reset", "about 40 (email), 7 (webpush).", `{"kind":"reset","workspace":"acme"}`},
		{"--workspace acme --no-kind", "about 20 (email).", `{"kind":null,"workspace":"acme"}`},
		{"--workspace acme --all-kinds", "about 1520 (email), 7 (webpush).", `{"allKinds":true,"workspace":"acme"}`},
		{"--no-workspace --all-kinds", "about 3 (email).", `{"allKinds":true,"workspace":null}`},
		{"--all-workspaces --kind assigned", "about 1503 (email).", `{"allWorkspaces":true,"kind":"assigned"}`},
		{"--workspace Acme --kind assigned", "No listed source matches", `{"kind":"assigned","workspace":"Acme"}`},
		{"--workspace \x1b[2J --no-kind", `workspace "\x1b[2J", no kind`, `{"kind":null,"workspace":"\u001b[2J"}`},
		{
			"--no-workspace --no-kind --since 2020-01-01T01:00:00+01:00 --before 1577836860000",
			"published since 2020-01-01 00:00:00 UTC, before 2020-01-01 00:01:00 UTC",
			`{"before":1577836860000,"kind":null,"since":1577836800000,"workspace":null}`,
		},
	} {
		r := new(sendingRun).run(t, "discard --yes "+c.flags)
		if r.code != 0 || !strings.Contains(r.err.String(), c.preview) || !slices.Equal(r.posts, []string{"/sending/discard" + c.body}) {
			t.Errorf("%q: exit code %d after %q\n%s", c.flags, r.code, r.posts, &r.err)
		}

		want := `before 2026-01-31 09:30:00 UTC. They leave the queues after "gateway sending resume".` + "\nWarning: a\\x1b\n"
		if strings.Contains(r.err.String(), "No listed source matches") {
			want += "Warning: " + noMatch + "\n"
		}
		if !strings.HasSuffix(r.out.String(), want) {
			t.Errorf("%q: it prints %q", c.flags, &r.out)
		}
	}
}

func TestDiscardNeedsConfirmation(t *testing.T) {
	for typed, want := range map[string]int{"": 2, "\n": 1, "n\n": 1, "yes, but\n": 1, "y": 1, "y\n": 0, " YES\r\n": 0} {
		r := &sendingRun{typed: typed}
		r.run(t, "discard --workspace acme --kind assigned")

		discarded := len(r.posts) > 0
		if r.code != want || discarded != (want == 0) || !strings.Contains(r.err.String(), "about 1500") {
			t.Errorf("%q: exit code %d after %q, want %d\n%s", typed, r.code, r.posts, want, &r.err)
		}
	}
}

func TestSendingRetriesOnlyWhatIsIdempotent(t *testing.T) {
	const discard = "discard --yes --no-workspace --no-kind"

	for args, requests := range map[string]int{"pause": 2, "resume": 2, discard + " --before 1m": 2, discard: 1} {
		r := &sendingRun{failures: 1}
		r.run(t, args)

		uncertain := r.code == 1 && strings.Contains(r.err.String(), "may have been stored")
		if len(r.posts) != requests || uncertain != (requests == 1) {
			t.Errorf("%s: exit code %d after %q\n%s", args, r.code, r.posts, &r.err)
		}
	}
}

func TestSendingRejectsUnclearArguments(t *testing.T) {
	for _, args := range []string{
		"stop", "pause --workspace acme", "resume --all-kinds", "--kind assigned",
		"discard --yes --all-workspaces --all-kinds", "discard --yes", "discard --yes --workspace acme", "discard --yes --kind assigned",
		"discard --yes --workspace acme --all-workspaces --no-kind", "discard --yes --no-workspace --no-kind --all-kinds",
		"discard --yes --no-workspace --no-kind --since 1h --before 2h", "discard --yes --no-workspace --no-kind --before soon",
	} {
		r := new(sendingRun).run(t, args)
		if r.code != 2 || len(r.posts) > 0 {
			t.Errorf("%s: exit code %d after %q", args, r.code, r.posts)
		}
	}

	for args, want := range map[string]string{
		"--workspace=":             "--workspace: must not be empty",
		"--since=":                 "--since: must not be empty",
		"--kind --yes":             "--kind: needs a value",
		"--before":                 "--before: needs a value",
		"--kind=one --kind=second": "--kind: may be given only once",
	} {
		err := app.NewConfig(new(cli).program()).Read(strings.Fields("sending discard "+args), nil)
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v, want %s", args, err, want)
		}
	}
}

func TestDiscardTimes(t *testing.T) {
	now := time.Date(2026, 1, 31, 11, 30, 0, 0, time.UTC)
	want := now.Add(-2 * time.Hour).UnixMilli()

	for _, text := range []string{"2h", "2026-01-31 09:30", "2026-01-31 09:30:00", "2026-01-31 09:30:00 UTC", "2026-01-31T10:30:00+01:00", "1769851800000"} {
		got, err := pastTime(text, now)
		if err != nil || *got != want {
			t.Errorf("%s is not two hours ago: %v", text, err)
		}
	}

	for _, text := range []string{"0", "30", "-2h", " ", "1769851800", "9:30:00", "31/01/2026", "2026-01-31 12:30:00"} {
		if _, err := pastTime(text, now); err == nil {
			t.Errorf("%q is accepted", text)
		}
	}
}

func TestTheAdviceForASpikeDiscardsIt(t *testing.T) {
	state := sdk.Sending{Recent: []sdk.RecentFlow{{Workspace: new("acme"), Count: 603, Surge: true, Burst: sdk.FlowSpan{From: 1577836800123, Count: 600}}}}

	var s screen
	writeRecent(&s, state.Recent, time.Now())
	_, advice, _ := strings.Cut(s.String(), "gateway sending ")

	r := new(sendingRun).run(t, strings.ReplaceAll(strings.TrimSpace(advice), "'", "")+" --yes")
	if !slices.Equal(r.posts, []string{`/sending/discard{"kind":null,"since":1577836800123,"workspace":"acme"}`}) {
		t.Errorf("%q sends %q: %s", advice, r.posts, &r.err)
	}

	if text := matchesText(sdk.DiscardSelection{Workspace: "acme", NoKind: true}, state); !strings.Contains(text, "603") {
		t.Errorf("what is not due yet: %s", text)
	}
}
