package backup

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"
	"go.uber.org/goleak"
	"golang.org/x/text/encoding/unicode"

	"herald/internal/recipients/topics"
	"herald/internal/redis/redisx"
	"herald/internal/testing/redistest"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(redistest.Settled(m)) }

const (
	header = `{"type":"herald","version":1}` + "\n"
	ana    = `{"type":"member","topic":"a/{b}* <ü>","userId":"ana|1"}` + "\n"
	muted  = `{"type":"preferences","userId":"ana|1","preferences":{"muted":["tips.*"],"quietHours":{"from":"22:00","to":"07:00","timezone":"Europe/Berlin"},"channels":{"*":{"webpush":false}}}}` + "\n"
	end    = `{"type":"end"}` + "\n"
)

func open(rdb redis.UniversalClient, prefix string) *Backup {
	return New(rdb, Options{Keys: redisx.Keyspace{Prefix: prefix}, Budget: time.Minute})
}

// manyMembers returns the lines of a topic that needs several round trips.
func manyMembers() string {
	var b strings.Builder
	for i := range 2*batch + 1 {
		fmt.Fprintf(&b, `{"type":"member","topic":"big","userId":"%d"}`+"\n", i)
	}
	return b.String()
}

func exported(t *testing.T, b *Backup) string {
	t.Helper()
	var out strings.Builder
	if _, err := b.Export(t.Context(), &out); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func sorted(file string) []string { return slices.Sorted(strings.Lines(file)) }

func TestFromAServerToAClusterWithAnotherPrefix(t *testing.T) {
	t.Parallel()
	server, cluster := redistest.StartAlone(t).Client(), redistest.StartCluster(t, 3, false).Client()
	want := header + ana + muted + manyMembers() + `{"type":"end","records":1003}` + "\n"
	if _, err := open(server, "other:").Import(t.Context(), strings.NewReader(header+strings.ReplaceAll(ana+muted, "ana", "bo")+end)); err != nil {
		t.Fatal(err)
	}
	file := want
	for _, b := range []*Backup{open(server, ""), open(cluster, "shop:"), open(cluster, "shop:")} {
		stored, err := b.Import(t.Context(), strings.NewReader(file))
		if got := b.Describe(stored); err != nil || got != "1 preference document, 1002 memberships" {
			t.Fatalf("imported %s: %v", got, err)
		}
		if file = exported(t, b); !slices.Equal(sorted(file), sorted(want)) {
			t.Fatalf("exported %d bytes, want %d: %.600s", len(file), len(want), file)
		}
	}
	page, err := topics.New(cluster, topics.Options{Keys: redisx.Keyspace{Prefix: "shop:"}, Budget: time.Minute}).Topics(t.Context(), "ana|1", "", 10)
	if err != nil || !slices.Equal(page.Names, []string{"a/{b}* <ü>"}) {
		t.Errorf("the user's topics are %q (%v)", page.Names, err)
	}
}

func TestAnExportNoticesMovedSlots(t *testing.T) {
	t.Parallel()
	c := redistest.StartCluster(t, 3, false)
	moved := false
	b := New(c.Client(), Options{Budget: time.Minute, Progress: func(Progress) {
		if !moved {
			moved = true
			c.MoveSlot(t, "key", c.Primaries[(slices.Index(c.Primaries, c.Owner("key"))+1)%3], func() {})
		}
	}})
	if _, err := b.Export(t.Context(), io.Discard); err == nil || !strings.Contains(err.Error(), "have moved") {
		t.Errorf("the export returned %v", err)
	}
}

func TestABadFileChangesNothing(t *testing.T) {
	rdb := redistest.StartAlone(t).Client()
	good := header + muted + manyMembers() // 1,003 lines
	for _, row := range []struct{ file, want string }{
		{"", "the file is empty"},
		{ana + end, `line 1: must be {"type":"herald","version":1}`},
		{`{"type":"herald","version":2}`, "line 1: version is 2"},
		{good, "truncated"},
		{good + ana[:30], "truncated"},
		{good + `{"type":"end","records":1003}`, "line 1004: records is 1003, but the file has 1002"},
		{good + end + ana, "line 1005: comes after"},
		{good + `{"type":"end",}`, "line 1004: is not valid JSON: found '}' at column 15"},
		{good + `{"type":"fax"}`, `line 1004: type "fax"`},
		{good + `{"topic":"t"}`, "line 1004: type is missing"},
		{good + `{"type":"member","topic":"t"}`, "line 1004: userId is missing"},
		{good + `{"type":"member","topic":"","userId":1}`, "line 1004: topic must be 1 to 128 bytes"},
		{good + `{"type":"member","topic":"t","userId":1,"userId":2}`, `line 1004: "userId" is given twice`},
		{good + `{"type":"member","topic":"t","userId":1,"role":2}`, `line 1004: "role" is not a known field`},
		{good + strings.Replace(muted, "Berlin", "Atlantis", 1), "line 1004: preferences.quietHours.timezone"},
		{good + `{"type":"preferences","userId":1,"preferences":[]}`, "line 1004: preferences must be"},
		{good + strings.Repeat("x", maxLine+1), "line 1004: is longer than 1 MiB"},
	} {
		name := filepath.Join(t.TempDir(), "export")
		if err := os.WriteFile(name, []byte(row.file), 0o600); err != nil {
			t.Fatal(err)
		}
		file, err := os.Open(name)
		if err != nil {
			t.Fatal(err)
		}
		for _, r := range []io.Reader{file, strings.NewReader(row.file)} {
			if _, err := open(rdb, "").Import(t.Context(), r); err == nil || !strings.Contains(err.Error(), row.want) {
				t.Errorf("%T: got %v, want %s", r, err, row.want)
			}
		}
		_ = file.Close()
		if n, err := rdb.DBSize(t.Context()).Result(); n != 0 || err != nil {
			t.Fatalf("%s: stored %d keys (%v)", row.want, n, err)
		}
	}
}

func TestWithoutATemporaryFileAPipeIsImportedAsItComes(t *testing.T) {
	b := open(redistest.StartAlone(t).Client(), "")
	t.Setenv("TMPDIR", filepath.Join(t.TempDir(), "missing"))
	if stored, err := b.Import(t.Context(), strings.NewReader(header+manyMembers())); err == nil || stored["member"] != 2*batch {
		t.Errorf("of a truncated file: %v, %v", stored, err)
	}
	if stored, err := b.Import(t.Context(), strings.NewReader(header+manyMembers()+end)); err != nil || stored["member"] != 2*batch+1 {
		t.Errorf("of a whole file: %v, %v", stored, err)
	}
}

func TestFilesAsEditorsSaveThem(t *testing.T) {
	rdb, file := redistest.StartAlone(t).Client(), header+ana+`{"type":"end","records":1}`+"\n"
	utf16, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(file)
	for name, variant := range map[string]string{
		"bom:": "\ufeff" + file, "utf16:": utf16, "crlf:": strings.ReplaceAll(file, "\n", "\r\n\r\n"), "unfinished:": strings.TrimSpace(file),
	} {
		b := open(rdb, name)
		if _, err := b.Import(t.Context(), strings.NewReader(variant)); err != nil || exported(t, b) != file {
			t.Errorf("%s %v, exported %s", name, err, exported(t, b))
		}
	}
}

func TestAFullRedisStopsAnImportButNoExport(t *testing.T) {
	rdb, file := redistest.StartAlone(t).Client(), header+muted+ana+`{"type":"end","records":2}`+"\n"
	b := open(rdb, "")
	_, err := b.Import(t.Context(), strings.NewReader(file))
	if err := errors.Join(err, rdb.ConfigSet(t.Context(), "maxmemory", "1").Err()); err != nil {
		t.Fatal(err)
	}
	if _, err := b.Import(t.Context(), strings.NewReader(header+manyMembers()+end)); !redisx.Full(err) {
		t.Errorf("the import returned %v", err)
	}
	if got := exported(t, b); !slices.Equal(sorted(got), sorted(file)) {
		t.Errorf("exported %s", got)
	}
}

func FuzzRead(f *testing.F) {
	f.Add([]byte(header + ana + muted + end))
	f.Add([]byte("\xff\xfe{\x00"))
	all := New(nil, Options{}).kinds
	f.Fuzz(func(t *testing.T, file []byte) {
		records := 0
		err := read(bytes.NewReader(file), all, func(*kind, any) error { records++; return nil })
		switch {
		case err == nil && records >= bytes.Count(file, []byte("\n")):
			t.Errorf("%d records leave no room for the header and the last line", records)
		case err != nil && !strings.HasPrefix(err.Error(), "line ") && !strings.HasPrefix(err.Error(), "the file "):
			t.Errorf("%v names no line", err)
		}
	})
}
