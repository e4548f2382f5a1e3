package commands_test

import (
	"context"
	"errors"
	"fmt"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/app/commands"
	"herald/internal/base/duration"
	"herald/internal/inbox"
	"herald/internal/operate/backup"
	"herald/internal/redis/janitor"
	"herald/internal/testing/apptest"
	"herald/internal/testing/redistest"
)

// importTable describes a file of notifications.
type importTable struct {
	users, each, titleBytes int
	age                     time.Duration
	alternating             bool // else sorted by user
}

func (table importTable) String() string {
	at := time.Now().Add(-table.age).UnixMilli()

	var rows strings.Builder
	for i := range table.users * table.each {
		user := i / table.each
		if table.alternating {
			user = i % table.users
		}

		row := oldRow(fmt.Sprint("u", user), at+int64(i), `,"kind":"comment.new","read":true`)
		rows.WriteString(strings.Replace(row, "Old", strings.Repeat("x", table.titleBytes), 1))
	}

	return rows.String()
}

// expectLogs checks that every user has all rows.
func (table importTable) expectLogs(t *testing.T, rdb redis.Cmdable) {
	t.Helper()

	for user := range table.users {
		n, err := rdb.XLen(t.Context(), fmt.Sprintf("user:{u%d}:log", user)).Result()
		if n != int64(table.each) {
			t.Fatalf("user %d has %d of %d notifications (%v)", user, n, table.each, err)
		}
	}
}

func openImport(t *testing.T, progress func(backup.Progress), settings ...string) *commands.Backup {
	t.Helper()

	b, err := commands.OpenBackup(parseSettings(t, settings), progress)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(b.Close)

	return b
}

// dryRun checks that the report, the warnings and the error of a dry run contain each of want.
func dryRun(t *testing.T, settings []string, file string, want ...string) string {
	t.Helper()

	b := openImport(t, nil, settings...)
	lines, err := b.DryRun(t.Context(), strings.NewReader(file))

	report := fmt.Sprintf("%s\n%v %v", strings.Join(lines, "\n"), b.Warnings(), err)
	for _, text := range want {
		if !strings.Contains(report, text) {
			t.Errorf("the report lacks %q:\n%s", text, report)
		}
	}

	return report
}

func expectNoKeys(t *testing.T, rdb redis.Cmdable) {
	t.Helper()

	if keys, err := rdb.Keys(t.Context(), "*").Result(); len(keys) > 0 || err != nil {
		t.Errorf("Redis has %q (%v)", keys, err)
	}
}

func TestDryRunShowsWhatTheImportThenDoes(t *testing.T) {
	t.Parallel()

	server := redistest.StartAlone(t)
	settings := []string{"REDIS_URL=" + server.URL(), "HERALD_LOG_RETENTION=30d", "HERALD_LOG_LENGTH=3"}

	at := time.Now().Add(-time.Hour).UnixMilli()
	with := func(userID, message string) string {
		return strings.Replace(oldRow(userID, at, `,"read":true`), `{"title":"Old"}`, message, 1)
	}
	rows := with("ana", `{"title":"Late","body":"One\nTwo","url":"/p/7"}`) +
		oldRow("bo", "2020-01-01T00:00:00Z", "") +
		strings.Repeat(oldRow("bo", at, ""), 5) +
		with("cy", `{"message":"Your parcel is late"}`)

	dryRun(t, settings, rows,
		"Would import 5 notifications.", "1 notification older than the retention of 30 days", "2 notifications beyond the length",
		"Memory needed: about ", "UTC, read\n  title: Late\n  text:  One\n         Two\n  link:  /p/7\n",
		`  text:  {"message":"Your parcel is late"}`, "no title or text in 1 notification", "] <nil>")
	expectNoKeys(t, server.Client())

	importRows(t, settings, rows, "Imported 5 notifications.", "1 notification older than", "2 notifications beyond the length")
	dryRun(t, settings, rows, "Would import 0 notifications.", "3 notifications per user", "5 notifications that an earlier import")
}

func TestImportWarnsBeforeItStores(t *testing.T) {
	t.Parallel()

	const textless, doubled = "no title or text", "add --raw"
	server := redistest.StartAlone(t)
	row := oldRow("ana", time.Now().Add(-time.Hour).UnixMilli(), "")

	for message, want := range map[string]string{
		`{"message":"Late","link":"/p/7"}`:         textless,
		`{"title":null,"text":""}`:                 textless,
		`{"title":7}`:                              textless,
		`["Late"]`:                                 textless,
		`{"title":"One\\nTwo"}`:                    doubled,
		`{"title":"C:\\\\new"}`:                    doubled,
		`{"title":"C:\\new\n"}`:                    "",
		`{"title":"C:\\dir"}`:                      "",
		`"Late"`:                                   "",
		`{"body":"Late"}`:                          "",
		`{"translations":{"de":{"title":"Spät"}}}`: "",
	} {
		server.Client().FlushAll(t.Context())

		b := openImport(t, nil, "REDIS_URL="+server.URL())
		var warned string
		b.Warn = func(text string) {
			warned += text
			expectNoKeys(t, server.Client())
		}

		_, err := b.Import(t.Context(), strings.NewReader(strings.Replace(row, `{"title":"Old"}`, message, 1)))
		if err != nil || !strings.Contains(warned, want) || (want == "" && warned != "") {
			t.Errorf("%s: got %q and %v, want %q", message, warned, err, want)
		}
	}
}

func TestImportEstimatesItsMemory(t *testing.T) {
	t.Parallel()

	// On a busy machine the slow log would keep the arguments of up to 128 commands.
	server := redistest.StartAlone(t, "--latency-tracking", "no", "--slowlog-log-slower-than", "-1")
	rdb := server.Client()

	for _, table := range []importTable{
		{users: 1000, each: 1, titleBytes: 50},
		{users: 300, each: 5, titleBytes: 200},
		{users: 20, each: 100, titleBytes: 10},
		{users: 20, each: 100, titleBytes: 300},
		{users: 150, each: 15, titleBytes: 200, alternating: true},
		{users: 10, each: 50, titleBytes: 1300},
		{users: 10, each: 50, titleBytes: 2000},
		{users: 5, each: 20, titleBytes: 8200},
	} {
		rdb.FlushAll(t.Context())
		table.age = time.Hour
		before := int64(redistest.StoredBytes(t, rdb))

		var estimate int64
		admit := func(_ context.Context, plan *backup.Plan) error {
			estimate = plan.Growth[0].Bytes
			return nil
		}

		b := backup.New(rdb, backup.Options{Budget: time.Minute, Admit: admit})
		if _, err := b.Import(t.Context(), strings.NewReader(table.String())); err != nil {
			t.Fatal(err)
		}
		rdb.ScriptFlush(t.Context())

		used := int64(redistest.StoredBytes(t, rdb)) - before
		if estimate < used*95/100 || estimate > used*150/100 { // other allocators round less
			t.Errorf("%#v: estimated %d bytes, but it took %d", table, estimate, used)
		}
	}
}

func TestImportThatAutoWouldTrimNamesTheMaxmemory(t *testing.T) {
	t.Parallel()

	server := redistest.StartAlone(t, "--maxmemory", "8mb")
	rdb := server.Client()
	settings := []string{"REDIS_URL=" + server.URL(), "HERALD_LOG_RETENTION=auto"}

	table := importTable{users: 8, each: 80, titleBytes: 9000, age: 60 * duration.Day}
	rows := table.String()

	report := dryRun(t, settings, rows, "Would import 640 notifications", "do not fit")
	importRows(t, settings, rows, "do not fit", "CONFIG SET maxmemory", "nothing was imported")
	expectNoKeys(t, rdb)

	const contact = `{"type":"contact","userId":"ana","contact":{"email":"ana@example.com"}}` + "\n"
	importRows(t, settings, rows+contact, "do not fit", "1 contact")

	advised := regexp.MustCompile(`CONFIG SET maxmemory (\w+)`).FindStringSubmatch(report)
	if advised == nil || rdb.ConfigSet(t.Context(), "maxmemory", advised[1]).Err() != nil {
		t.Fatalf("cannot follow the advice:\n%s", report)
	}
	importRows(t, settings, rows, "Imported 640 notifications. [] [] <nil>")

	g := apptest.Start(t, settings...)
	expectResponse(t, g, "GET /users/ana/contact", "", 200, "ana@example.com")
	expectResponse(t, g, "POST /notify", `{"userId":"ana","message":"New"}`, 200, "")
	table.expectLogs(t, rdb)

	limit, _ := strconv.ParseInt(rdb.ConfigGet(t.Context(), "maxmemory").Val()["maxmemory"], 10, 64)
	if data := int64(redistest.StoredBytes(t, rdb)); data > limit*janitor.TrimPercent/100 {
		t.Errorf("auto will trim %d bytes under a maxmemory of %d", data, limit)
	}
	g.Stop()

	// There is room for these rows once, but not twice.
	rdb.ConfigSet(t.Context(), "maxmemory", "14mb")
	importRows(t, settings, rows+oldRow("bo", time.Now().Add(-table.age).UnixMilli(), ""), "Imported 1 notification.", "[] <nil>")

	// New rows would cost the older ones.
	recent := importTable{users: 8, each: 60, titleBytes: 12000, age: time.Hour}
	importRows(t, settings, recent.String(), "do not fit")
}

func TestDryRunCountsTheMemoryOfContacts(t *testing.T) {
	t.Parallel()

	server := redistest.StartAlone(t, "--maxmemory", "4mb")
	settings := []string{"REDIS_URL=" + server.URL(), "HERALD_LOG_RETENTION=auto"}

	const end = `{"type":"end"}`

	var file strings.Builder
	file.WriteString(`{"type":"herald","version":1}` + "\n")
	file.WriteString(importTable{users: 1, each: 1, titleBytes: 10, age: 60 * duration.Day}.String())
	dryRun(t, settings, file.String()+end, "[] <nil>")

	for i := range 20000 {
		fmt.Fprintf(&file, `{"type":"contact","userId":"u%d","contact":{"email":"u%[1]d@example.com"}}`+"\n", i)
	}
	dryRun(t, settings, file.String()+end, "do not fit")
}

func TestImportOnlyWarnsIfAutoCouldDeleteNothing(t *testing.T) {
	t.Parallel()

	server := redistest.StartAlone(t, "--maxmemory", "8mb")
	settings := []string{"REDIS_URL=" + server.URL(), "HERALD_LOG_RETENTION=auto"}
	table := importTable{users: 8, each: 70, titleBytes: 9000, age: time.Hour}

	dryRun(t, settings, table.String(), "memory is short", "] <nil>")

	table.age = 60 * duration.Day
	dryRun(t, []string{settings[0], "HERALD_LOG_RETENTION=1y"}, table.String(), "[] <nil>")
}

func TestImportChecksEachPrimary(t *testing.T) {
	t.Parallel()

	cluster := redistest.StartCluster(t, 3, false, "--maxmemory", "8mb")
	settings := []string{"REDIS_URL=" + cluster.URL(), "HERALD_LOG_RETENTION=auto"}

	table := importTable{users: 1, each: 640, titleBytes: 9000, age: 60 * duration.Day}
	importRows(t, settings, table.String(), "do not fit", "on every primary")

	table.users = 64
	table.each = 10
	importRows(t, settings, table.String(), "Imported 640 notifications. [] [] <nil>")
}

// loseSecondBatch returns a progress function that saves the first batch, and calls lose after the second.
func loseSecondBatch(t *testing.T, rdb redis.Cmdable, lose func()) func(backup.Progress) {
	return func(p backup.Progress) {
		switch {
		case p.Phase != "importing":
		case p.Records == 1000:
			if err := rdb.Save(t.Context()).Err(); err != nil {
				t.Fatal(err)
			}
		case p.Records == 1500:
			lose()
		}
	}
}

func TestImportLeavesNoHoleWhenRedisLosesABatch(t *testing.T) {
	t.Parallel()

	for name, table := range map[string]importTable{
		"alternating users":        {users: 4, each: 500, alternating: true},
		"a user across the loss":   {users: 5, each: 400},
		"users in the batch alone": {users: 20, each: 100},
	} {
		t.Run(name, func(t *testing.T) {
			table.age = time.Hour
			table.titleBytes = 10
			rows := table.String()

			server := redistest.StartAlone(t)
			url := "REDIS_URL=" + server.URL()

			b := openImport(t, loseSecondBatch(t, server.Client(), server.Restart), url)
			if _, err := b.Import(t.Context(), strings.NewReader(rows)); !errors.Is(err, inbox.ErrImportLost) {
				t.Errorf("the import returned %v", err)
			}

			importRows(t, []string{url}, rows, "<nil>")
			table.expectLogs(t, server.Client())
		})
	}
}

func TestImportOfMembershipsFailsWhenRedisLosesABatch(t *testing.T) {
	t.Parallel()

	file := `{"type":"herald","version":1}` + "\n"
	for i := range 2000 {
		file += fmt.Sprintf(`{"type":"member","topic":"news","userId":"u%d"}`+"\n", i)
	}

	server := redistest.StartAlone(t)
	b := openImport(t, loseSecondBatch(t, server.Client(), server.Restart), "REDIS_URL="+server.URL())

	_, err := b.Import(t.Context(), strings.NewReader(file+`{"type":"end"}`))
	if !strings.Contains(fmt.Sprint(err), "restart or failover") {
		t.Errorf("the import returned %v", err)
	}
}
