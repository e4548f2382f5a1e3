package app_test

import (
	"encoding/json"
	"flag"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/operate/kindstats"
	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/mailtest"
	"herald/internal/testing/redistest"
)

// kindsSite is a gateway whose requests must succeed.
type kindsSite struct {
	*apptest.Gateway
	t *testing.T
}

func (s kindsSite) must(method, path, body string, header ...string) string {
	s.t.Helper()
	if header == nil {
		header = []string{gatewaytest.BearerKey}
	}

	a := s.Do(method, path, body, header...)
	if a.Status >= 300 {
		s.t.Fatalf("%s %s %s: %d %s", method, path, body, a.Status, a.Body)
	}

	return a.Body
}

// publish returns the notification's id, or "" if it was skipped.
func (s kindsSite) publish(user, kind, more string) string {
	s.t.Helper()
	body := s.must("POST", "/notify", fmt.Sprintf(`{"userId":%q,"kind":%q,"message":"Hello"%s}`, user, kind, more))

	return regexp.MustCompile(`\d{13,}`).FindString(body)
}

// awaitEmail waits until a notification's e-mail has an outcome.
func (s kindsSite) awaitEmail(user, id string) {
	s.t.Helper()
	ended := regexp.MustCompile(`"state":"(sent|failed)"`)
	await.True(s.t, "the end of an email", func() bool {
		return ended.MatchString(s.must("GET", "/users/"+user+"/timeline?notification="+id, ""))
	})
}

func (s kindsSite) report(query string) (r kindstats.Report) {
	s.t.Helper()
	for {
		a := s.Backend("GET", "/stats/kinds"+query, "")
		if strings.Contains(a.Body, "still being counted") {
			continue
		}
		if err := json.Unmarshal([]byte(a.Body), &r); err != nil || a.Status != 200 {
			s.t.Fatalf("%d %s", a.Status, a.Body)
		}

		return r
	}
}

func (s kindsSite) expect(query string, users int, kinds ...kindstats.Kind) {
	s.t.Helper()
	r := s.report(query)
	if r.Users != users || r.Sampled || r.Truncated || !slices.Equal(r.Kinds, kinds) {
		s.t.Errorf("%q:\n got %+v\nwant %d users and %+v", query, r, users, kinds)
	}
}

func TestKindStatsCountTheStoredHistory(t *testing.T) {
	for name, start := range map[string]func(*testing.T) string{
		"server":  func(t *testing.T) string { return redistest.Start(t).URL() },
		"cluster": func(t *testing.T) string { return redistest.StartCluster(t, 3, false).URL() },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			mock := mailtest.StartMock(t, mailtest.MockOptions{})
			mock.Apply(mailtest.Rule{Verb: "RCPT", Reply: "550 5.1.1 <{to}>: no such user"}, "gone")
			url := start(t)
			s := kindsSite{apptest.Start(t, mailSettings("smtp://"+mock.Addr, "REDIS_URL="+url, "HERALD_KEY_PREFIX=a:")...), t}
			kindsSite{apptest.Start(t, "REDIS_URL="+url), t}.publish("neighbour", "comment", "")

			// Read by the position, by a mark, and marked as unread again.
			ana := "Authorization: Bearer " + gatewaytest.UserToken("ana")
			var ids []string
			for range 300 {
				ids = append(ids, s.publish("ana", "comment", ""))
			}
			s.must("POST", "/inbox/read", `{"upTo":`+ids[9]+`}`, ana)
			s.must("POST", "/inbox/state", `{"ids":[`+ids[200]+`],"read":true}`, ana)
			s.must("POST", "/inbox/state", `{"ids":[`+ids[201]+`],"read":true,"archived":true}`, ana)
			s.must("POST", "/inbox/state", `{"ids":[`+ids[0]+`],"read":false}`, ana)
			s.must("DELETE", "/users/ana/notifications/"+ids[1], "")
			s.must("DELETE", "/users/ana/notifications/"+s.publish("ana", "recalled", ""), "")
			s.publish("ana", "expired", `,"ttl":1`)

			const fallback = `,"workspace":"acme","fallback":{"after":1,"via":["email"]`
			const group = `,"group":{"key":"q3"}`
			s.must("PUT", "/users/bo/contact", `{"email":"bo@example.com"}`)
			s.must("PUT", "/users/cy/contact", `{"email":"gone@example.com"}`)
			s.publish("bo", "group", group+`,"workspace":"acme"`)
			mailed := []string{
				s.publish("bo", "single", fallback+`}`),
				s.publish("bo", "digest", fallback+`,"digest":"1s"}`),
				s.publish("bo", "digest", fallback+`,"digest":"1s"}`),
				s.publish("bo", "group", group+fallback+`}`),
			}
			s.awaitEmail("cy", s.publish("cy", "single", fallback+`}`))
			for _, id := range mailed {
				s.awaitEmail("bo", id)
			}
			s.publish("bo", "group", group+`,"workspace":"acme"`)
			await.True(t, "the expiry", func() bool { return !strings.Contains(s.must("GET", "/inbox?kind=expired", "", ana), "Hello") })

			inAcme := []kindstats.Kind{
				{Kind: "digest", Stored: 2, Emailed: 2},
				{Kind: "single", Stored: 2, Emailed: 1, Failed: 1},
				{Kind: "group", Stored: 1, Emailed: 1},
			}
			s.expect("", 3, slices.Insert(inAcme, 0, kindstats.Kind{Kind: "comment", Stored: 299, Read: 10})...)
			s.expect("?workspace=acme&days=1", 2, inAcme...)
			s.expect("?workspace=unknown", 0)
		})
	}
}

func TestKindStatsCountWhoTurnedAKindOff(t *testing.T) {
	t.Parallel()
	catalogue := filepath.Join(t.TempDir(), "kinds.json")
	err := os.WriteFile(catalogue, []byte(`[{"kind":"comment.*","label":{"de":"Kommentare","en":"Comments"}},
		{"kind":"security","lockedChannels":["inbox","email"]},{"kind":"news","default":{"email":false}}]`), 0o600)
	if err != nil {
		t.Fatal(err)
	}

	r := redistest.StartAlone(t)
	s := kindsSite{apptest.Start(t, "REDIS_URL="+r.URL(), "HERALD_KINDS_FILE="+catalogue), t}
	s.must("PUT", "/workspaces/acme", `{"name":"Acme"}`)

	for user, preferences := range map[string]string{
		"pattern":   `{"muted":["comment.*"]}`,
		"no-email":  `{"channels":{"*":{"email":false},"comment.new":{"email":true}}}`,
		"no-push":   `{"channels":{"*":{"webpush":false}}}`,
		"never-got": `{"muted":["tips"]}`,
	} {
		s.must("PUT", "/users/"+user+"/preferences", preferences)
	}
	s.must("PUT", "/users/only-acme/preferences/workspaces/acme", `{"channels":{"comment.new":{"email":false}}}`)
	s.must("PUT", "/users/only-contact/contact", `{"email":"a@example.com"}`)

	for _, kind := range []string{"comment.new", "security", "news"} {
		s.publish("ana", kind, `,"workspace":"acme"`)
	}
	s.publish("pattern", "comment.new", `,"workspace":"acme"`)
	s.must("GET", "/users/pattern/timeline", "") // it writes the journal

	if err := r.Client().ConfigSet(t.Context(), "maxmemory", "1").Err(); err != nil {
		t.Fatal(err)
	}

	comment := kindstats.Kind{Kind: "comment.new", Label: "Comments", Stored: 1, UsersOff: 2, UsersOffByName: 2}
	security := kindstats.Kind{Kind: "security", Stored: 1}
	s.expect("", 6, comment, kindstats.Kind{Kind: "news", Stored: 1, UsersOff: 1}, security, kindstats.Kind{Kind: "tips", UsersOff: 2, UsersOffByName: 1})
	s.expect("?workspace=acme", 3, comment, kindstats.Kind{Kind: "news", Stored: 1}, security)

	if got := s.report("").Workspaces; !slices.Equal(got, []kindstats.Workspace{{ID: "acme", Name: "Acme"}}) {
		t.Errorf("workspaces: %v", got)
	}
}

func TestKindStatsShowFromWhichKindPeopleLeft(t *testing.T) {
	t.Parallel()
	server := mailtest.StartMock(t, mailtest.MockOptions{})
	s := kindsSite{apptest.Start(t, mailSettings("smtp://"+server.Addr, "HERALD_EMAIL_RATE=off", "HERALD_PUBLIC_URL=https://herald.example.com")...), t}
	s.must("PUT", "/workspaces/acme", `{"name":"Acme"}`)

	mail := func(user, kind, fields string) visitor {
		v := visitor{t, s.Gateway, user}
		v.do("PUT", "/users/$/contact", `{"email":"$@example.com"}`)
		s.awaitEmail(user, s.publish(user, kind, fields+`,"fallback":{"after":1,"via":["email"]}`))

		return v
	}
	leave := func(v visitor, form string) { v.followsUnsubscribeLink(v.headersTo(server, 1), form) }
	const oneClick = "List-Unsubscribe=One-Click"

	s.must("PUT", "/users/ana/preferences", `{"channels":{"comment":{"email":false}}}`)
	leave(mail("ana", "tips", ""), oneClick)
	leave(mail("bo", "tips", `,"workspace":"acme"`), oneClick)
	leave(mail("cy", "comment", ""), "only=kind")

	mail("dee", "news", "")
	s.must("POST", "/email/events", `{"email":"dee@example.com","type":"complaint"}`)

	leave(mail("returns", "tips", ""), oneClick)
	s.must("POST", "/users/returns/resubscribe", `{}`)

	for query, parts := range map[string][]string{
		"": {
			`"usersAllOff":2`,
			`"kind":"tips"[^}]*"usersOff":3,"usersOffByName":0,"usersLeft":2`,
			`"kind":"comment"[^}]*"usersOff":3,"usersOffByName":2,"usersLeft":0`,
			`"kind":"news"[^}]*"usersOff":2,"usersOffByName":0,"usersLeft":1`,
		},
		"?workspace=acme": {`"usersAllOff":1`, `"kind":"tips"[^}]*"usersOff":1,"usersOffByName":0,"usersLeft":1`},
	} {
		body := s.must("GET", "/stats/kinds"+query, "")
		for _, part := range parts {
			if !regexp.MustCompile(part).MatchString(body) {
				t.Errorf("%q lacks %s: %s", query, part, body)
			}
		}
	}
}

func TestKindStatsOfAnEmptyDeploymentAndBadParameters(t *testing.T) {
	t.Parallel()
	s := kindsSite{apptest.Start(t), t}

	body := s.must("GET", "/stats/kinds?days=365&workspace=", "")
	if !strings.Contains(body, `"users":0,"sampled":false`) || !strings.Contains(body, `"kinds":[]`) {
		t.Error(body)
	}

	for _, query := range []string{"days=0", "days=366", "days=1.5", "days=1&days=2", "workspace=" + strings.Repeat("w", 500)} {
		name, _, _ := strings.Cut(query, "=")
		if a := s.Backend("GET", "/stats/kinds?"+query, ""); a.Status != 400 || !strings.Contains(a.Body, name) {
			t.Errorf("%.20s: %d %s", query, a.Status, a.Body)
		}
	}
}

func TestKindStatsSayThatAnInboxIsTruncated(t *testing.T) {
	t.Parallel()
	s := kindsSite{apptest.Start(t, "REDIS_URL="+redistest.Start(t).URL()), t}
	for range 150 {
		s.must("POST", "/notify", `{"userId":"ana","message":"`+strings.Repeat("x", 60_000)+`"}`)
	}

	r := s.report("")
	if want := 8<<20/60_000 + 1; !r.Truncated || r.Kinds[0].Stored != want {
		t.Errorf("%+v, want %d notifications", r, want)
	}
}

// populate gives half of the users notifications and preferences, and the others only preferences.
func populate(t *testing.T, users, notifications int) (kindsSite, *redis.Client) {
	r := redistest.StartAlone(t)
	s := kindsSite{apptest.Start(t, "REDIS_URL="+r.URL()), t}
	for range notifications {
		s.publish("0", "comment", "")
	}
	s.must("PUT", "/users/0/preferences", `{"muted":["tips"]}`)

	rdb := r.Client()
	const copyUsers = `for i = ARGV[1] + 0, ARGV[2] + 0 do
		for _, name in ipairs(i % 2 == 0 and {'log', 'state', 'preferences'} or {'preferences'}) do
			redis.call('COPY', 'user:{0}:' .. name, 'user:{' .. i .. '}:' .. name)
		end
	end return 0`
	for from := 1; from < users; from += 1000 {
		if err := rdb.Eval(t.Context(), copyUsers, nil, from, min(from+1000, users)-1).Err(); err != nil {
			t.Fatal(err)
		}
	}

	return s, rdb
}

func TestKindStatsAreExactFor2000Users(t *testing.T) {
	t.Parallel()
	s, _ := populate(t, 2000, 1)

	s.expect("", 2000, kindstats.Kind{Kind: "comment", Stored: 1000}, kindstats.Kind{Kind: "tips", UsersOff: 2000, UsersOffByName: 2000})
}

// expectEstimate allows 12%, which is more than five standard deviations. Drawing a user by any key would be 33% off.
func expectEstimate(t *testing.T, r kindstats.Report, users, stored int) {
	t.Helper()
	near := func(got, want int) bool { return math.Abs(float64(got-want)) < 0.12*float64(want) }

	if !r.Sampled || r.SampleSize <= 2000 || r.SampleSize > 3100 || !near(r.Users, users) || !near(r.Kinds[0].Stored, stored) {
		t.Errorf("%+v, want about %d users and %d notifications", r, users, stored)
	}
}

func TestKindStatsOfMoreUsersAreScaledFromASample(t *testing.T) {
	t.Parallel()
	s, _ := populate(t, 12_000, 1)

	expectEstimate(t, s.report(""), 12_000, 6000)
}

var figuresUsers = flag.Int("figures-users", 0, "measure the figures by kind with this many users")

// TestKindStatsTakeFewCommands prints what a census costs Redis. Run it with -v and -figures-users.
func TestKindStatsTakeFewCommands(t *testing.T) {
	if *figuresUsers == 0 {
		t.Skip("needs -figures-users")
	}

	ctx := t.Context()
	s, rdb := populate(t, *figuresUsers, 20)
	rdb.ConfigSet(ctx, "slowlog-log-slower-than", "200")
	rdb.ConfigSet(ctx, "slowlog-max-len", "10000")
	rdb.Do(ctx, "slowlog", "reset")
	rdb.ConfigResetStat(ctx)

	began := time.Now()
	r := s.report("")
	took := time.Since(began)

	commands := regexp.MustCompile(`total_commands_processed:\d+`).FindString(rdb.Info(ctx, "stats").Val())
	t.Logf("%+v in %v; %s\n%s", r, took, commands, rdb.Info(ctx, "commandstats").Val())

	longest := map[string]time.Duration{}
	for _, entry := range rdb.SlowLogGet(ctx, 10_000).Val() {
		longest[entry.Args[0]] = max(longest[entry.Args[0]], entry.Duration)
	}
	t.Log("the longest commands:", longest)

	expectEstimate(t, r, *figuresUsers, *figuresUsers*10)
}

func TestKindStatsCountEveryWayOfSending(t *testing.T) {
	t.Parallel()
	mock := mailtest.StartMock(t, mailtest.MockOptions{})
	mock.Apply(mailtest.Rule{Verb: "RCPT", Reply: "550 5.1.1 <{to}>: no such user"}, "gone")
	s := kindsSite{apptest.Start(t, mailSettings("smtp://"+mock.Addr, "HERALD_EMAIL_RATE=off")...), t}

	s.must("PUT", "/users/ana/contact", `{"email":"ana@example.com"}`)
	s.must("PUT", "/users/bo/contact", `{"email":"gone@example.com"}`)
	s.must("PUT", "/users/dee/preferences", `{"muted":["list"]}`)
	s.must("POST", "/topics/team/members", `{"add":["ana","bo","cy"]}`)

	s.publish("ana", "single", "")
	s.must("POST", "/notify", `{"userIds":["ana","bo","cy","dee"],"kind":"list","message":"Hello"}`)
	s.must("POST", "/notify/batch", `{"notifications":[{"userId":"ana","kind":"batch","message":"Hello"},
		{"userIds":["bo","cy"],"kind":"batch","message":"Hello"},{"userId":"ana","kind":"batch"}]}`)
	s.must("POST", "/notify", `{"topics":["team"],"except":["bo"],"kind":"topic","message":"Hello"}`)
	for _, user := range []string{"ana", "cy"} {
		await.True(t, "the topic's copy", func() bool {
			return strings.Contains(s.must("GET", "/inbox?kind=topic", "", "Authorization: Bearer "+gatewaytest.UserToken(user)), "Hello")
		})
	}

	for range 3 {
		s.must("POST", "/notify", `{"userId":"ana","kind":"retried","message":"Hello"}`, gatewaytest.BearerKey, "Idempotency-Key: once")
	}
	s.Backend("POST", "/notify", `{"userId":"ana","kind":"rejected"}`)
	s.publish("ana", "ephemeral", `,"ephemeral":true`)
	s.publish("ana", "scheduled", `,"delay":3600`)

	// One receipt is in an inbox. Ana's other one is sent. Bo's first blocks his address, and Cy has none.
	const emailOnly = `,"workspace":"shop","inbox":false`
	s.publish("ana", "receipt", "")
	s.awaitEmail("ana", s.publish("ana", "receipt", emailOnly))
	s.awaitEmail("bo", s.publish("bo", "receipt", emailOnly))
	for user, reason := range map[string]string{"bo": "suppressed", "cy": "no_receiver"} {
		timeline := "/users/" + user + "/timeline?notification=" + s.publish(user, "receipt", emailOnly)
		await.True(t, reason, func() bool {
			body := s.must("GET", timeline, "")
			return strings.Contains(body, `"reason":"`+reason+`"`) && !strings.Contains(body, `"state":"pending"`)
		})
	}

	last := s.publish("ana", "single", "")
	s.must("POST", "/inbox/read", `{"upTo":`+last+`}`, "Authorization: Bearer "+gatewaytest.UserToken("ana"))

	want := []kindstats.Kind{
		{Kind: "receipt", Stored: 5, EmailOnly: 4, Read: 1, Emailed: 1, Failed: 3},
		{Kind: "list", Stored: 3, Read: 1, UsersOff: 1, UsersOffByName: 1},
		{Kind: "batch", Stored: 3, Read: 1},
		{Kind: "single", Stored: 2, Read: 2},
		{Kind: "topic", Stored: 2, Read: 1},
		{Kind: "retried", Stored: 1, Read: 1},
	}
	s.expect("", 4, want...)
	s.expect("?workspace=shop", 3, kindstats.Kind{Kind: "receipt", Stored: 4, EmailOnly: 4, Emailed: 1, Failed: 3})
}

func TestKindStatsSayThatRemovedNotificationsAreMissing(t *testing.T) {
	t.Parallel()

	t.Run("retention", func(t *testing.T) {
		t.Parallel()
		s := kindsSite{apptest.Start(t, "HERALD_LOG_RETENTION=7d"), t}
		s.publish("ana", "comment", "")

		if r := s.report("?days=7"); !r.CompleteSince.IsZero() {
			t.Errorf("a week is complete: %+v", r)
		}
		if r := s.report("?days=8"); r.CountedAt.Sub(r.CompleteSince) != 7*24*time.Hour {
			t.Errorf("only 7 of 8 days are complete: %+v", r)
		}
	})

	for name, fields := range map[string]string{"full inbox": "", "email-only": `,"inbox":false`} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			mock := mailtest.StartMock(t, mailtest.MockOptions{})
			s := kindsSite{apptest.Start(t, mailSettings("smtp://"+mock.Addr, "HERALD_LOG_LENGTH=5")...), t}
			for range 40 {
				s.publish("ana", "receipt", fields+`,"fallback":{"after":"1h","via":["email"]}`)
				s.publish("ana", "receipt", fields)
			}

			if r := s.report("?days=1"); r.Kinds[0].Stored == 80 || r.CompleteSince.IsZero() {
				t.Errorf("want a partial count that says so: %+v", r)
			}
		})
	}
}
