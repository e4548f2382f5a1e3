package custom_test

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"herald/internal/channel/custom"
	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

func TestTheAppGetsATranslatedMessageForLinkedUsersOnly(t *testing.T) {
	a := startApp(t)
	a.call("PATCH", "/users/ana/preferences", `{"linked":{"sms":{"locale":"de"}}}`)
	a.call("PUT", "/workspaces/acme", `{"name":"Acme","appUrl":"https://acme.example"}`)

	fields := `"workspace":"acme","urgency":"high","fallback":{"after":1,"via":["sms","status"]},` +
		`"message":{"title":"Shipped","url":"/o/1","translations":{"de":{"title":"Versandt <b>","text":"A & B"}}}`
	unlinked := a.notify("bo", fields)
	a.awaitStep("bo", unlinked, "sms", "no_receiver")
	a.awaitStep("bo", unlinked, "status", "sent")
	id := a.notify("ana", fields)

	got := a.await(3)[1:]
	if got[0].Data.Channel != "sms" {
		got[0], got[1] = got[1], got[0]
	}

	d := got[0].Data
	summary := fmt.Sprint(got[0].Type, "|", d.UserID, "|", d.Workspace, "|", d.Locale, "|", d.Urgency, "|", d.Title, "|", d.Text, "|", d.URL, "|", d.Count, len(d.Notifications))
	if want := "channel.message|ana|acme|de|high|Versandt <b>|A & B|https://acme.example/o/1|1 1"; summary != want {
		t.Errorf("got %s, want %s", summary, want)
	}
	if got[1].Data.Locale != "fr" || got[1].ID == got[0].ID {
		t.Errorf("the other channel got %+v", got[1])
	}
	if advice := a.timeline("bo", unlinked).Advice; !strings.Contains(advice, "linked") {
		t.Error(advice)
	}

	a.awaitStep("ana", id, "sms", "sent")
	a.call("POST", "/users/ana/notifications/"+id+"/resend", `{"via":["sms"]}`)
	if again := a.await(4)[3]; again.ID == got[0].ID || again.Data.Title != d.Title {
		t.Errorf("the resend is %+v", again)
	}
}

func TestEachResponseHasItsResult(t *testing.T) {
	for status, want := range map[int]string{
		200: "sent", 410: "no_receiver", 400: "rejected", 413: "rejected", 422: "rejected",
		429: "retrying", 500: "retrying", 504: "retrying", 302: "paused", 401: "paused", 404: "paused", 502: "paused", 503: "paused",
	} {
		t.Run(fmt.Sprint(status), func(t *testing.T) {
			a := startApp(t)
			a.respondWith(func(_ message, header http.Header) int {
				if status == 429 {
					header.Set("Retry-After", "2")
				}

				return status
			})

			id := a.notify("ana", viaSMS)
			a.await(1)
			a.awaitStep("ana", id, "sms", want)

			var health struct {
				Status   string
				Channels map[string]struct{ Status string }
			}
			a.g.Do("GET", "/health", "").Decode(t, &health)

			if isPaused := health.Channels["sms"].Status == "paused"; isPaused != (want == "paused") || health.Status != "ok" {
				t.Errorf("/health has %+v", health)
			}
			if want == "rejected" {
				await.True(t, "the failure", func() bool { return strings.Contains(a.call("GET", "/failures?channel=sms", "").Body, id) })
			}
			if !strings.Contains(a.call("GET", "/users/ana/preferences", "").Body, `"linked":{"sms":{}}`) {
				t.Error("the user is no longer linked")
			}

			if want == "retrying" || want == "paused" {
				a.respondWith(nil)
				a.awaitStep("ana", id, "sms", "sent")

				if got := a.messages(); got[0].ID != got[len(got)-1].ID {
					t.Error("the retry has another id")
				}
			}
		})
	}
}

func TestThrottledMessagesHoldBackNoOther(t *testing.T) {
	a := startApp(t)
	a.respondWith(func(m message, header http.Header) int {
		if m.Data.UserID == "ana" {
			return 200
		}
		header.Set("Retry-After", "3600")

		return 429
	})

	for i := range 25 {
		a.call("PATCH", fmt.Sprint("/users/u", i, "/preferences"), `{"linked":{"sms":{}}}`)
		a.notify(fmt.Sprint("u", i), viaSMS)
	}
	a.await(25)

	if health := a.g.Do("GET", "/health", "").Body; strings.Contains(health, "failing") || strings.Contains(health, "paused") {
		t.Error(health)
	}
	a.awaitStep("ana", a.notify("ana", viaSMS), "sms", "sent")
}

func TestQuietHoursEndInOneDigestForEachWorkspace(t *testing.T) {
	a := startApp(t)
	a.call("PUT", "/workspaces/acme", `{"name":"Acme"}`)
	a.call("PATCH", "/users/ana/preferences", `{"quietHours":{"from":"00:00","to":"24:00"}}`)

	var ids []string
	for _, workspace := range []string{"acme", "acme", "acme", "globex", "initech", "globex"} {
		ids = append(ids, a.notify("ana", fmt.Sprintf(`"workspace":%q,%s`, workspace, viaSMS)))
	}
	ids = append(ids, a.notify("ana", viaSMS))

	for _, id := range ids {
		a.awaitStep("ana", id, "sms", "quiet_hours")
	}
	a.call("PATCH", "/users/ana/preferences", `{"quietHours":null}`)

	counts := map[string]int{}
	for _, m := range a.await(4) {
		counts[m.Data.Workspace] = m.Data.Count
	}
	if fmt.Sprint(counts) != "map[:1 acme:3 globex:2 initech:1]" {
		t.Errorf("the digests have %v", counts)
	}
}

func TestTheFloodLimitCountsEachChannelSeparately(t *testing.T) {
	server, clock := redistest.StartWithClock(t)
	a := startApp(t, "REDIS_URL="+server.URL(), "HERALD_FLOOD_LIMIT=2/1h")

	for range 6 {
		a.notify("ana", `"fallback":{"after":1,"via":["sms","status","email"]}`)
	}

	await.True(t, "the rest to join a digest on each channel", func() bool {
		return server.Client().ZCard(t.Context(), "user:{ana}:digested").Val() == 3*4
	})
	a.await(4)
	gatewaytest.SetClock(t, a.g, clock, time.Hour+time.Minute)

	counts := map[string][]int{}
	for _, m := range a.await(6) {
		counts[m.Data.Channel] = append(counts[m.Data.Channel], m.Data.Count)
	}
	if got := fmt.Sprint(counts); got != "map[sms:[1 1 4] status:[1 1 4]]" {
		t.Error(got)
	}

	await.True(t, "two emails and their digest", func() bool { return len(a.mail.Messages()) == 3 })
}

func TestADigestListsFiftyFramesWithin64KiB(t *testing.T) {
	a := startApp(t)

	gatewaytest.WhilePaused(t, a.g, func() {
		for i := range 60 {
			a.notify("ana", fmt.Sprintf(`"message":{"title":"No. %d","data":%q},"fallback":{"after":1,"via":["sms"],"digest":1}`, i, strings.Repeat("x", 2000)))
		}
	})

	d := a.await(1)[0].Data
	frames, _ := json.Marshal(d.Notifications)
	if d.Count != 60 || len(d.Notifications) < 25 || len(frames) > 64<<10 || d.Title != "No. 59 (+59)" {
		t.Errorf("%q counts %d, and lists %d in %d bytes", d.Title, d.Count, len(d.Notifications), len(frames))
	}
}

func TestOnlyTheBackendLinksAndTheUserSwitches(t *testing.T) {
	a := startApp(t)

	shown := a.page("GET", "/preferences?include=options", "").Body
	if !strings.Contains(shown, `"email","sms","status"]`) || !strings.Contains(shown, `"labels":{"sms":{"en":"Text message"}}`) || strings.Contains(shown, "linked") {
		t.Error(shown)
	}
	if answer := a.page("PATCH", "/preferences", `{"linked":{"sms":null}}`); answer.Status != 400 {
		t.Error(answer.Status, answer.Body)
	}

	a.page("PUT", "/preferences", shown)
	a.call("PUT", "/users/ana/preferences", `{}`)
	a.awaitStep("ana", a.notify("ana", viaSMS), "sms", "sent")

	a.page("PATCH", "/preferences", `{"channels":{"*":{"sms":false}}}`)
	a.awaitStep("ana", a.notify("ana", viaSMS), "sms", "turned_off")

	a.call("PATCH", "/users/ana/preferences", `{"linked":{"sms":null}}`)
	if shown := a.page("GET", "/preferences?include=options", "").Body; !strings.Contains(shown, `"email","status"]`) || strings.Contains(shown, `"sms",`) {
		t.Error(shown)
	}

	for _, body := range []string{`{"linked":{"email":{}}}`, `{"linked":{"smz":{}}}`, `{"linked":{"sms":true}}`, `{"linked":{"sms":{"phone":"1"}}}`, `{"channels":{"*":{"smz":true}}}`} {
		if answer := a.g.Backend("PATCH", "/users/ana/preferences", body); answer.Status != 400 {
			t.Errorf("%s: %d %s", body, answer.Status, answer.Body)
		}
	}
}

func TestIntegrationARemovedChannelHarmsNoOther(t *testing.T) {
	server := redistest.Start(t)
	rdb := server.Client()
	a := startApp(t, "REDIS_URL="+server.URL())

	// No gateway in this process declares the name fax, so the test writes what one that did has stored.
	a.call("PATCH", "/users/ana/preferences", `{"channels":{"news":{"sms":false}}}`)
	key := rdb.Keys(t.Context(), "user:{ana}:pref*").Val()[0]
	rdb.Set(t.Context(), key, strings.ReplaceAll(rdb.Get(t.Context(), key).Val(), `"sms"`, `"fax"`), 0)

	id := a.notify("ana", `"fallback":{"after":2,"via":["email","sms"]}`)
	for _, list := range rdb.Keys(t.Context(), "fallback:*:2").Val() {
		entries := rdb.LRange(t.Context(), list, 0, -1).Val()
		rdb.LSet(t.Context(), list, -1, strings.ReplaceAll(entries[len(entries)-1], "+sms", "+fax"))
	}

	a.awaitStep("ana", id, "email", "sent")
	if _, named := (*a.timeline("ana", id).Channels)["sms"]; named {
		t.Fatal("the entry was not changed")
	}
	await.True(t, "the rest to wait", func() bool { return strings.Contains(a.call("GET", "/sending", "").Body, `"notDue":1`) })

	read := a.call("GET", "/users/ana/preferences", "").Body
	if written := a.call("PUT", "/users/ana/preferences", read).Body; !strings.HasPrefix(written, strings.TrimSuffix(read, "}")) || !strings.Contains(read, `"fax":false`) {
		t.Errorf("%s became %s", read, written)
	}
}

func TestSecretsRotateWithoutARestart(t *testing.T) {
	a := startApp(t)

	a.declare(secret + "," + otherSecret)
	a.g.Reload()
	a.awaitStep("ana", a.notify("ana", viaSMS), "sms", "sent")

	a.mu.Lock()
	a.secret = otherSecret
	a.mu.Unlock()
	a.awaitStep("ana", a.notify("ana", viaSMS), "sms", "sent")

	a.url += "/moved"
	a.declare(otherSecret)
	a.g.Reload()
	if !strings.Contains(a.g.Metrics(), "\nherald_settings_refused 1") {
		t.Error("a new URL needs a restart")
	}
}

func TestRulesAndKindsMayNameADeclaredChannel(t *testing.T) {
	kinds := t.TempDir() + "/kinds.json"
	writeFile(t, kinds, `[{"kind":"news","default":{"sms":false}}]`)
	a := startApp(t, "HERALD_KINDS_FILE="+kinds, "HERALD_FALLBACK=*=1s:read:sms/1h:read:email")

	a.awaitStep("ana", a.notify("ana", `"kind":"news"`), "sms", "turned_off")

	id := a.notify("ana", `"kind":"order"`)
	a.awaitStep("ana", id, "sms", "sent")
	if step := a.awaitStep("ana", id, "email", "planned"); time.Until(time.UnixMilli(*step.At)) < 50*time.Minute {
		t.Error(step.Detail)
	}
}

func TestAMistakeInTheFileNamesItsEntry(t *testing.T) {
	t.Parallel()

	const rest = `"url":"https://app.example/x","secret":"` + secret + `"`

	for entry, want := range map[string]string{
		`{"name":"email",` + rest + `}`:                `"email": name is the name of a built-in channel`,
		`{"name":"inbox",` + rest + `}`:                `built-in`,
		`{"name":"SMS",` + rest + `}`:                  `2 to 16 letters`,
		`{"name":"chat",` + rest + `}`:                 `name appears twice`,
		`{"name":"sms","secret":"` + secret + `"}`:     `url must be`,
		`{"name":"sms","url":"https://app.example/x"}`: `secret`,
		`{"name":"sms","rate":"fast",` + rest + `}`:    `rate`,
		`{"name":"sms","everyone":1,` + rest + `}`:     `true or false`,
		`{"name":"sms","label":3,` + rest + `}`:        `label must be`,
		`{"name":"sms","lable":"x",` + rest + `}`:      `"lable" is not a known field`,
		`"sms"`: `must be an object`,
	} {
		_, err := custom.ParseFile([]byte(`[{"name":"chat",` + rest + `},` + entry + `]`))
		if err == nil || !strings.Contains(err.Error(), "entry [1]") || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), secret) {
			t.Errorf("%s: %v, want %s", entry, err, want)
		}
	}

	file := t.TempDir() + "/channels.json"
	writeFile(t, file, `[{"name":"x"}]`)
	if _, err := apptest.Build(t, nil, "HERALD_CHANNELS_FILE="+file); err == nil {
		t.Error("the gateway starts")
	}
}

func TestIntegrationAnErasureReachesARemovedChannel(t *testing.T) {
	server := redistest.Start(t)
	rdb := server.Client()
	a := startApp(t, "REDIS_URL="+server.URL())

	a.call("POST", "/sending/pause", "")
	a.notify("ana", viaSMS)
	await.True(t, "the queued message", func() bool { return rdb.Exists(t.Context(), "delivery1:{sms}:items").Val() == 1 })

	if names := rdb.HKeys(t.Context(), "channels1").Val(); len(names) != 2 {
		t.Fatal(names)
	}
	rdb.HSet(t.Context(), "channels1", "fax", 1)
	rdb.Rename(t.Context(), "delivery1:{sms}:items", "delivery1:{fax}:items")

	a.call("DELETE", "/users/ana", "")
	if left := rdb.ZRange(t.Context(), "delivery1:{fax}:items", 0, -1).Val(); len(left) > 0 {
		t.Error(left)
	}
}

func TestARetriedDigestLeavesAGroupsNewerEventToAMessageOfItsOwn(t *testing.T) {
	server, clock := redistest.StartWithClock(t)
	a := startApp(t, "REDIS_URL="+server.URL())
	a.respondWith(func(message, http.Header) int { return 500 })

	const event = `"group":{"key":"g"},"message":%q,"fallback":{"after":%d,"unless":"read","via":["sms"],"digest":1}`
	first := a.notify("ana", fmt.Sprintf(event, "First", 1))
	a.await(1)
	second := a.notify("ana", fmt.Sprintf(event, "Second", 600))
	a.respondWith(nil)
	a.awaitStep("ana", first, "sms", "sent")
	gatewaytest.SetClock(t, a.g, clock, 11*time.Minute)
	a.awaitStep("ana", second, "sms", "sent")

	// The first attempt, the retry that succeeded, and the second message. Further retries may have failed.
	got := a.await(3)
	got = append(got[:1], slices.DeleteFunc(got[1:], func(m message) bool { return m.Status == 500 })...)
	if len(got) != 3 || got[1].ID != got[0].ID || got[2].ID == got[0].ID || !strings.Contains(got[2].Data.Title+got[2].Data.Text, "Second") {
		t.Errorf("%+v", got)
	}
}
