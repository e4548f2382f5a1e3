package backup

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"testing"
	"time"

	"herald/internal/notify"
	"herald/internal/recipients"
	"herald/internal/redis/redisx"
	"herald/internal/testing/redistest"
)

func imported(t *testing.T, b *Backup, file string) {
	t.Helper()
	if _, err := b.Import(t.Context(), strings.NewReader(file)); err != nil {
		t.Fatal(err)
	}
}

func manyTopics(n int) (lines string) {
	for i := range n {
		lines += fmt.Sprintf(`{"type":"member","topic":"t%d","userId":"ana"}`+"\n", i)
	}
	return lines
}

func TestDamagedRecordsAreNamedAndTheRestIsSaved(t *testing.T) {
	t.Parallel()
	rdb, ctx := redistest.StartAlone(t).Client(), t.Context()
	b := open(rdb, "")
	imported(t, b, header+ana+muted+strings.Replace(muted, "ana|1", "broken", 1)+end)
	earlier := exported(t, b)
	damage := [][]any{
		{"set", "user:{broken}:preferences", "\n{"},
		{"set", "user:{invalid}:preferences", "\n" + `{"muted":[""]}`},
		{"hset", "user:{hash}:preferences", "a", "b"},
		{"set", "user:{text}:contact", "x"},
		{"hset", "user:{nobody}:contact", "email", "no address"},
		{"hset", "user:{half}:contact", "locale", "de"},
		{"set", "topic:{text}:members", "x"},
		{"zadd", "topic:{long}:members", 0, strings.Repeat("x", 200)},
		{"zadd", "topic:{bytes}:members", 0, "\xff"},
	}
	for _, command := range damage {
		rdb.Do(ctx, command...)
	}
	var file strings.Builder
	written, err := b.Export(ctx, &file)
	if want := header + ana + muted + `{"type":"end","records":2}` + "\n"; err != nil || !slices.Equal(sorted(file.String()), sorted(want)) {
		t.Fatalf("%v: %s", err, &file)
	}
	for _, command := range damage {
		if !strings.Contains(strings.Join(written.Damaged, "\n"), command[1].(string)) {
			t.Errorf("%s is not among %q", command[1], written.Damaged)
		}
	}
	if lacks, err := b.Compare(ctx, written, strings.NewReader(earlier)); err != nil || !strings.Contains(lacks, "damaged") {
		t.Errorf("the last good copy of a record would be replaced: %q, %v", lacks, err)
	}
}

func TestAnUnsubscribeSurvivesExportAndImport(t *testing.T) {
	t.Parallel()
	rdb, ctx := redistest.StartAlone(t).Client(), t.Context()
	b, store := open(rdb, ""), recipients.NewStore(rdb, redisx.Keyspace{}, time.Minute)
	// The largest document that the API accepts. Each < takes six bytes.
	var largest string
	for size := 0; ; size++ {
		var patterns []string
		for i := range 190 {
			patterns = append(patterns, fmt.Sprintf(`"%03d%s%s"`, i, strings.Repeat("<", 42), strings.Repeat("x", (size+i)/190)))
		}
		next := `{"muted":[` + strings.Join(patterns, ",") + `]}`
		if _, err := recipients.ParseDocument([]byte(next)); err != nil {
			break
		}
		largest = next
	}
	if largest == "" {
		t.Fatal("no document was accepted")
	}
	older := header + `{"type":"preferences","userId":"ana","preferences":` + largest + "}\n" + end
	imported(t, b, older)
	if err := store.UnsubscribeBy(ctx, "ana", recipients.ByUnknown); err != nil {
		t.Fatal(err)
	}
	file := exported(t, b)
	imported(t, b, older)
	imported(t, open(rdb, "new:"), file)
	for _, prefix := range []string{"", "new:"} {
		choices, errs := recipients.NewStore(rdb, redisx.Keyspace{Prefix: prefix}, time.Minute).ReadEach(ctx, []string{"ana"})
		if c := choices[0]; errs[0] != nil || len(c.Muted) != 190 || c.WishesFor(notify.Labels{Kind: "news"}, "email", notify.UrgencyHigh).TurnedOff == "" {
			t.Errorf("prefix %q: %d patterns, channels %v (%v)", prefix, len(c.Muted), c.Channels, errs[0])
		}
	}
}

func TestAnExportNoticesALossWhileItRuns(t *testing.T) {
	t.Parallel()
	r := redistest.StartAlone(t)
	rdb := r.Client()
	for name, lose := range map[string]func(){"restart": r.Restart, "FLUSHALL": func() { rdb.FlushAll(t.Context()) }} {
		imported(t, open(rdb, ""), header+manyTopics(3*batch)+end)
		b := New(rdb, Options{Budget: time.Minute, Progress: func(Progress) { lose(); lose = func() {} }})
		var file strings.Builder
		if _, err := b.Export(t.Context(), &file); err == nil || strings.Contains(file.String(), `"end"`) {
			t.Errorf("%s: the export is complete (%v)", name, err)
		}
	}
}

func TestAnExportNoticesAnEmptyShardAndAMigration(t *testing.T) {
	t.Parallel()
	c, ctx := redistest.StartCluster(t, 3, false), t.Context()
	b := open(c.Client(), "")
	imported(t, b, header+manyTopics(60)+end)
	earlier := exported(t, b)
	compare := func() (string, error) {
		now, err := b.Export(ctx, io.Discard)
		if err != nil {
			return "", err
		}
		return b.Compare(ctx, now, strings.NewReader(earlier))
	}
	if lacks, err := compare(); lacks != "" || err != nil {
		t.Errorf("without a change: %q, %v", lacks, err)
	}
	c.Primaries[1].Client().FlushAll(ctx)
	if _, err := compare(); err == nil || !strings.Contains(err.Error(), c.Primaries[1].Addr) {
		t.Errorf("with an empty shard: %v", err)
	}
	first := true
	c.MoveSlot(t, "key", c.Primaries[(slices.Index(c.Primaries, c.Owner("key"))+1)%3], func() {
		if _, err := compare(); first && (err == nil || !strings.Contains(err.Error(), "migrating")) {
			t.Errorf("during a migration: %v", err)
		}
		first = false
	})
}

func TestAnImportNamesWhatAFileIs(t *testing.T) {
	t.Parallel()
	file := header + ana + end
	for _, row := range []struct{ file, want string }{
		{strings.ReplaceAll(file, "\n", "\r"), "CR line ends"},
		{strings.ReplaceAll(header+strings.Repeat(ana, 20_000)+end, "\n", "\r"), "CR line ends"},
		{"\ufeff[\n" + ana + "]", "JSON array"},
		{"topic,userId\nnews,ana\n", csvOfMembers},
		{`"topic";"userId"`, csvOfMembers},
		{"user_id,topic\nana,news\n", csvOfMembers},
		{"id,user_id,topic,title,created_at\n", csvOfNotifications},
		{"user_id\tcreated_at\tmessage\n", csvOfNotifications},
		{`1,ana,"{""title"":""Hi""}"`, csvOfNotifications},
		{"JSON_OBJECT('type', 'notification')\n" + ana, "add -N to mysql"},
		{header + `{"type":"member","topic":"\\"a\\"","userId":"ana"}`, "add --raw to mysql"},
		{"{\n  \"type\": \"herald\",\n", "several lines"},
		{strings.ReplaceAll(file, "\n", ""), "one line"},
		{"\x1f\x8b\x08\x00", "gzip"},
		{"PK\x03\x04", "spreadsheet"},
		{"REDIS0010", "dump of Redis"},
		{"{\x00\"\x00", "UTF-16"},
		{file + "Exported 1 membership in 0.0 s.\r\ngateway: warning: left out a record\n", "<nil>"},
	} {
		if err := read(strings.NewReader(row.file), New(nil, Options{}).kinds, func(*kind, any) error { return nil }); !strings.Contains(fmt.Sprint(err), row.want) {
			t.Errorf("%.40q: got %v, want %s", row.file, err, row.want)
		}
	}
}

func TestAnExportNamesEveryKindThatItLacks(t *testing.T) {
	t.Parallel()
	rdb, ctx := redistest.StartAlone(t).Client(), t.Context()
	b := open(rdb, "")
	imported(t, b, header+`{"type":"contact","userId":"ana","contact":{"email":"ana@example.com"}}`+"\n"+manyTopics(3)+end)
	earlier := exported(t, b)
	rdb.FlushAll(ctx)
	imported(t, b, header+manyTopics(1)+end)
	now, err := b.Export(ctx, io.Discard)
	if err != nil {
		t.Fatal(err)
	}
	if lacks, err := b.Compare(ctx, now, strings.NewReader(earlier)); err != nil || strings.Count(lacks, " before, ") != 2 {
		t.Errorf("%q, %v", lacks, err)
	}
}
