package commands_test

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"herald/internal/base/duration"
	"herald/internal/operate/retention"
	"herald/internal/testing/apptest"
	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

func oldRow(userID string, sentAt any, more string) string {
	return fmt.Sprintf(`{"type":"notification","userId":%q,"sentAt":%#v,"message":{"title":"Old"}%s}`+"\n", userID, sentAt, more)
}

// importRows checks that an import's summary or error contains each of want.
func importRows(t *testing.T, settings []string, rows string, want ...string) {
	t.Helper()

	b, err := openBackup(t, settings...)
	if err != nil {
		t.Fatal(err)
	}

	file := `{"type":"herald","version":1}` + "\n" + rows + `{"type":"end"}`
	summary, err := b.Import(t.Context(), strings.NewReader(file))

	report := fmt.Sprintf("Imported %s. %v %v %v", summary, b.LeftOut(), b.Warnings(), err)
	for _, text := range want {
		if !strings.Contains(report, text) {
			t.Errorf("the report lacks %q: %s", text, report)
		}
	}
}

type importedItem struct {
	ID, TS          int64
	Kind, Workspace string
	Read, Archived  bool
}

// expectImported compares a page with want, which is newest first.
func expectImported(t *testing.T, g *apptest.Gateway, path string, unread int, want ...importedItem) {
	t.Helper()

	var page struct {
		Items  []importedItem
		Unread int
		Read   int64
	}
	g.Backend("GET", path, "").Decode(t, &page)

	slices.Reverse(page.Items)
	for i, item := range page.Items {
		page.Items[i].Read = item.Read || item.ID <= page.Read
	}

	if page.Unread != unread || !slices.Equal(page.Items, want) {
		t.Errorf("%s: got %+v, want %+v with %d unread", path, page, want, unread)
	}
}

func TestImportKeepsDatesAndMarksAndIsSafeToRepeat(t *testing.T) {
	t.Parallel()

	for name, url := range map[string]string{"server": redistest.StartAlone(t).URL(), "cluster": redistest.StartCluster(t, 3, false).URL()} {
		t.Run(name, func(t *testing.T) {
			settings := []string{"REDIS_URL=" + url, "HERALD_KEY_PREFIX=shop:", "HERALD_LOG_RETENTION=30d", "HERALD_LOG_LENGTH=5"}
			importRows(t, settings, "", "Imported 0") // a gateway records its settings only in the background
			g := apptest.Start(t, settings...)
			expectResponse(t, g, "POST /notify", `{"userId":"bo","message":"New"}`, 200, "")

			date := time.Now().Add(-20 * duration.Day).In(time.FixedZone("", 3600))
			at := date.UnixMilli()
			rows := oldRow("ana", "2020-01-01T00:00:00Z", "") +
				oldRow("ana", at, "") +
				oldRow("bo", at, "") +
				oldRow("ana", date.Format(time.RFC3339Nano), `,"read":true,"kind":"mention","workspace":7`) +
				oldRow("ana", date.Format("2006-01-02 15:04:05.000000-07"), `,"archived":1,"read":null`) +
				oldRow("ana", at+1, `,"archived":true,"read":true`) +
				oldRow("cy", at, "") +
				oldRow("ana", at+10, `,"read":false,"kind":null`) +
				oldRow("ana", fmt.Sprint(at+20), "")
			importRows(t, settings, rows, "Imported 6 notifications.", "1 notification older than the retention of 30 days",
				"1 notification beyond the length", "1 notification of users who already have newer")

			mention := importedItem{ID: at + 1, TS: at, Kind: "mention", Workspace: "7", Read: true}
			expectImported(t, g, "/users/ana/inbox?archived=false", 2,
				importedItem{ID: at + 20, TS: at + 20}, importedItem{ID: at + 10, TS: at + 10}, mention)
			expectImported(t, g, "/users/ana/inbox?archived=true", 2,
				importedItem{ID: at + 3, TS: at + 1, Read: true, Archived: true}, importedItem{ID: at + 2, TS: at, Archived: true})

			expectResponse(t, g, fmt.Sprint("DELETE /users/ana/notifications/", at+20), "", 200, "")
			expectResponse(t, g, "POST /users/ana/inbox/read", fmt.Sprintf(`{"upTo":%d}`, at+10), 200, "")
			importRows(t, settings, rows, "Imported 0 notifications.", "5 notifications that an earlier import", "2 notifications of users")
			expectImported(t, g, "/users/ana/inbox?archived=false", 0, importedItem{ID: at + 10, TS: at + 10, Read: true}, mention)

			expectResponse(t, g, "GET /users/cy/timeline", "", 200, "was imported")
		})
	}
}

func TestImportAcceptsAMessageAsDeepAsAPublishDoes(t *testing.T) {
	t.Parallel()

	settings := []string{"REDIS_URL=" + redistest.StartAlone(t).URL()}
	row := func(levels int) string {
		message := strings.Repeat("[", levels) + strings.Repeat("]", levels)

		return fmt.Sprintf(`{"type":"notification","userId":"ana","sentAt":%d,"message":%s}`+"\n", time.Now().Add(-time.Hour).UnixMilli(), message)
	}

	importRows(t, settings, row(100), "Imported 1 notification")
	importRows(t, settings, row(101), "message is nested deeper than 100 levels")
}

func TestImportUsesTheRememberedRetentionAndLength(t *testing.T) {
	t.Parallel()

	url := "REDIS_URL=" + redistest.StartAlone(t).URL()
	importRows(t, []string{url, "HERALD_LOG_RETENTION=30d", "HERALD_LOG_LENGTH=1001"}, "", "Imported 0")

	row := oldRow("ana", time.Now().Add(-20*duration.Day).UnixMilli(), "")
	importRows(t, []string{url}, strings.Repeat(row, 1002), "Imported 1001 notifications")
}

func TestImportedRowsReachAnOpenPageQuietly(t *testing.T) {
	t.Parallel()

	settings := []string{"REDIS_URL=" + redistest.StartAlone(t).URL()}
	g := apptest.Start(t, settings...)
	pages := []*apptest.Page{g.Open("ana", "ws", ""), g.Open("ana", "events", "&quiet=1")}

	at := time.Now().Add(-time.Hour).UnixMilli()
	importRows(t, settings, oldRow("ana", at, `,"read":true`)+oldRow("ana", at, ""), "Imported 2")
	expectResponse(t, g, "POST /notify", `{"userId":"ana","message":"New"}`, 200, "")

	for _, page := range pages {
		await.True(t, "the page has three items, two of them unread", func() bool {
			messages, unread := page.Shows()
			return len(messages) == 3 && unread == 2
		})

		for _, frame := range page.Frames("notification") {
			if frame.Quiet != (frame.ID <= at+1) {
				t.Errorf("%s has quiet: %t", frame.Message, frame.Quiet)
			}
		}
	}
}

func TestIntegrationImportedRowsAreNotReportedAsExpired(t *testing.T) {
	t.Parallel()

	events := make(chan string, 100)
	backend := httptest.NewServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		events <- string(body)
	}))
	t.Cleanup(backend.Close)

	server, clock := redistest.StartWithClock(t)
	settings := []string{"REDIS_URL=" + server.URL(), "HERALD_LOG_RETENTION=1d", "HERALD_WEBHOOK_URL=" + backend.URL,
		"HERALD_WEBHOOK_EVENTS=notification.expired", "HERALD_WEBHOOK_SECRET=whsec_" + strings.Repeat("abcd", 8)}
	g := apptest.Start(t, settings...)

	// The published notification lies between two imports.
	var published struct{ ID int64 }
	importRows(t, settings, oldRow("ana", time.Now().Add(-time.Minute).UnixMilli(), ""), "Imported 1")
	g.Backend("POST", "/notify", `{"userId":"ana","message":"New"}`).Decode(t, &published)
	g.Stop()
	clock.Set(time.Minute)
	importRows(t, settings, oldRow("ana", published.ID+1, ""), "Imported 1")

	clock.Set(25*time.Hour + time.Minute)
	apptest.Start(t, settings...)
	await.True(t, "a webhook", func() bool { return len(events) > 0 })

	if event := <-events; !strings.Contains(event, fmt.Sprintf(`"ids":[%d]`, published.ID)) {
		t.Errorf("only %d was published, but the webhook is %s", published.ID, event)
	}
}

func TestImportContinuesAfterRedisWasFull(t *testing.T) {
	t.Parallel()

	server := redistest.StartAlone(t, "--maxmemory", "3mb")
	settings := []string{"REDIS_URL=" + server.URL()}
	at := time.Now().Add(-time.Hour).UnixMilli()

	var rows strings.Builder
	for i := range 2000 {
		row := oldRow(fmt.Sprint("u", i%10), at, fmt.Sprintf(`,"read":%t`, i%20 < 10))
		rows.WriteString(strings.Replace(row, "Old", strings.Repeat("x", 2000), 1))
	}
	importRows(t, settings, rows.String(), "raise its maxmemory", "safe to import again")

	if err := server.Client().ConfigSet(t.Context(), "maxmemory", "0").Err(); err != nil {
		t.Fatal(err)
	}
	importRows(t, settings, rows.String(), "that an earlier import")

	g := apptest.Start(t, settings...)
	for i := range 10 {
		expectImported(t, g, fmt.Sprintf("/users/u%d/inbox?limit=1&after=%d", i, at+198), 100, importedItem{ID: at + 199, TS: at})
	}
}

func TestImportRejectsBadRowsAndStoresNothing(t *testing.T) {
	server := redistest.StartAlone(t)
	settings := []string{"REDIS_URL=" + server.URL()}
	at := time.Now().Add(-time.Hour).UnixMilli()
	good := oldRow("ana", at, "")

	for want, row := range map[string]string{
		"sentAt is in the future":     oldRow("bo", at+2*time.Hour.Milliseconds(), ""),
		"sentAt is far in the future": oldRow("bo", at*1000, ""),
		"sentAt is too small":         oldRow("bo", at/1000, ""),
		"sentAt has no time zone":     oldRow("bo", "2020-01-01 10:00:00", ""),
		"sentAt must be a time":       oldRow("bo", "NaN", ""),
		"sentAt is out of order":      oldRow("ana", at-1, ""),
		"read must be true or false":  oldRow("bo", at, `,"read":"no"`),
		`"ttl" is not a known field`:  oldRow("bo", at, `,"ttl":5`),
		"kind must be":                oldRow("bo", at, `,"kind":""`),
		"userId must be":              oldRow("", at, ""),
		"message is missing":          strings.Replace(good, "message", "text", 1),
		"message is 500012 bytes":     strings.Replace(good, "Old", strings.Repeat("x", 500_000), 1),
	} {
		importRows(t, settings, good+row, "line 3: "+want, "nothing was imported")
	}

	if keys, err := server.Client().DBSize(t.Context()).Result(); keys != 0 || err != nil {
		t.Errorf("stored %d keys (%v)", keys, err)
	}

	t.Setenv("TMPDIR", filepath.Join(t.TempDir(), "missing"))
	importRows(t, settings, good, "set TMPDIR")
}

func TestImportNeedsNoHeaderForNotificationsAlone(t *testing.T) {
	t.Parallel()

	b, err := openBackup(t, "REDIS_URL="+redistest.StartAlone(t).URL())
	if err != nil {
		t.Fatal(err)
	}

	const header = `{"type":"herald","version":1}` + "\n"
	const member = `{"type":"member","topic":"news","userId":"ana"}` + "\n"
	row := oldRow("ana", time.Now().Add(-time.Hour).UnixMilli(), "")

	for _, c := range []struct{ file, want string }{
		{header + row, "the file is truncated"},
		{header + member, "the file is truncated"},
		{row + row[:40], "may be truncated"},
		{row[:40], "line 1: is not valid JSON"},
		{row + member, "line 2: is not a notification"},
		{row + header + member, "line 2: is not a notification"},
		{row + `{"type":"end","records":2}`, "but the file has 1"},
		{row + row, "2 notifications"},
		{row + row + row + `{"type":"end"}`, "1 notification"},
	} {
		summary, err := b.Import(t.Context(), strings.NewReader(c.file))
		if !strings.Contains(fmt.Sprint(summary, err), c.want) {
			t.Errorf("got %q and %v, want %q for:\n%s", summary, err, c.want, c.file)
		}
	}
}

func TestImportNeverShortensHistory(t *testing.T) {
	t.Parallel()

	server := redistest.StartAlone(t)
	url := "REDIS_URL=" + server.URL()
	store := retention.Store{Redis: server.Client(), Timeout: time.Minute}

	const noWarnings = "[] [] <nil>"
	const year = 365 * duration.Day

	for _, step := range []struct {
		setting, want string
		remembered    retention.Policy
	}{
		{"HERALD_LOG_RETENTION=6m", "write 360s for minutes, or 6mo for months", retention.Policy{Duration: 6 * time.Minute}},
		{"HERALD_LOG_RETENTION=auto", noWarnings, retention.Policy{Duration: retention.AutoDuration, Auto: true}},
		{"HERALD_LOG_RETENTION=1d", "uses the deployment's auto", retention.Policy{Duration: retention.AutoDuration, Auto: true}},
		{"HERALD_LOG_RETENTION=90d", noWarnings, retention.Policy{Duration: retention.AutoDuration}},
		{"HERALD_LOG_RETENTION=auto", "uses the deployment's 90 days", retention.Policy{Duration: retention.AutoDuration}},
		{"HERALD_LOG_RETENTION=1y", noWarnings, retention.Policy{Duration: year}},
		{"HERALD_LOG_LENGTH=5", "HERALD_LOG_LENGTH is 5 here", retention.Policy{Duration: year}},
		{"HERALD_LOG_LENGTH=2000", noWarnings, retention.Policy{Duration: year, Length: 2000}},
		{"HERALD_LOG_LENGTH=1500", "uses the deployment's 2000", retention.Policy{Duration: year, Length: 2000}},
	} {
		importRows(t, []string{url, step.setting}, "", step.want)

		record, err := store.Load(t.Context())
		if err != nil || record.Policy() != step.remembered {
			t.Errorf("after %s, Redis remembers %+v (%v)", step.setting, record.Policy(), err)
		}
	}

	row := oldRow("ana", time.Now().Add(-200*duration.Day).UnixMilli(), "")
	importRows(t, []string{url, "HERALD_LOG_RETENTION=1d", "HERALD_LOG_LENGTH=1"}, row+row, "Imported 2 notifications")
}

func TestImportWithAutoKeepsAFixedRetentionOfOverAWeek(t *testing.T) {
	t.Parallel()

	server := redistest.StartAlone(t)
	url := "REDIS_URL=" + server.URL()
	store := retention.Store{Redis: server.Client(), Timeout: time.Minute}

	importRows(t, []string{url, "HERALD_LOG_RETENTION=30d"}, "", "<nil>")
	importRows(t, []string{url, "HERALD_LOG_RETENTION=auto"}, "", "uses the deployment's 30 days")

	record, err := store.Load(t.Context())
	if err != nil || record.Policy() != (retention.Policy{Duration: 30 * duration.Day}) {
		t.Errorf("Redis remembers %+v (%v)", record.Policy(), err)
	}
}

func TestImportKeepsTheDefaultsOfADeploymentWithoutARecord(t *testing.T) {
	t.Parallel()

	server := redistest.StartAlone(t)
	url := "REDIS_URL=" + server.URL()
	row := oldRow("ana", time.Now().Add(-3*duration.Day).UnixMilli(), "")

	importRows(t, []string{url, "HERALD_LOG_RETENTION=7d"}, row, "Imported 1 notification")
	if n, err := server.Client().Del(t.Context(), "herald:retention:policy").Result(); n != 1 {
		t.Fatalf("there was no record (%v)", err)
	}

	importRows(t, []string{url, "HERALD_LOG_RETENTION=1d"}, row+row, "Imported 1 notification", "uses the deployment's 7 days")
}
