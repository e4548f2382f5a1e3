package main

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"

	"herald/internal/operate/backup"
	"herald/internal/redis/box"
	"herald/internal/testing/redistest"
)

func TestImportAndExportOfFiles(t *testing.T) {
	const content = `{"type":"herald","version":1}
{"type":"member","topic":"t","userId":"ana"}
{"type":"end","records":1}
`
	in, out, redis := filepath.Join(t.TempDir(), "in"), filepath.Join(t.TempDir(), "out"), "--redis-url="+redistest.Start(t).URL()
	if err := os.WriteFile(in, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	for _, row := range []struct {
		args []string
		code int
	}{{[]string{"import", out, redis}, 1}, {[]string{"import", in, redis}, 0}, {[]string{"export", out, redis}, 0}, {[]string{"export", out, "--redis-url="}, 2}} {
		if code := run(row.args); code != row.code {
			t.Errorf("%q exited with %d, want %d", row.args, code, row.code)
		}
	}
	if got, err := os.ReadFile(out); err != nil || string(got) != content {
		t.Errorf("exported %q (%v)", got, err)
	}
}

func TestAFailedExportKeepsTheEarlierFile(t *testing.T) {
	dir := t.TempDir()
	name, failure := filepath.Join(dir, "export"), errors.New("Redis is down")
	for _, want := range []error{nil, failure} {
		err := replaceFile(name, func(w io.Writer) error {
			_, _ = io.WriteString(w, map[error]string{nil: "whole", failure: "part"}[want])
			return want
		})
		content, _ := os.ReadFile(name)
		if files, _ := os.ReadDir(dir); !errors.Is(err, want) || string(content) != "whole" || len(files) != 1 {
			t.Errorf("got %v and %q among %v", err, content, files)
		}
	}
}

func TestTheBarShowsEachPhase(t *testing.T) {
	var screen strings.Builder
	bar := progressBar{to: &screen}
	bar.show(backup.Progress{Phase: "checking", Done: 10, Records: 500})
	bar.show(backup.Progress{Phase: "importing", Done: 10, Total: 40, Records: 500})
	for _, want := range []string{"checking: 500 records", "importing: 500 records", "%"} {
		if !strings.Contains(screen.String(), want) {
			t.Errorf("%q lacks %q", &screen, want)
		}
	}
}

func TestLoadingTextIsShownAndErased(t *testing.T) {
	var screen strings.Builder
	bar := progressBar{to: &screen}

	bar.showLoadingText(box.State{Phase: box.Starting})
	bar.showLoadingText(box.State{Phase: box.Loading, Percent: 40})
	bar.clear()

	const text = "Redis is loading its data: 40%"
	want := "\r" + text + "\r" + strings.Repeat(" ", len(text)) + "\r"
	if screen.String() != want {
		t.Errorf("got %q, want %q", &screen, want)
	}
}

func TestAnExportNeverDestroysTheEarlierOne(t *testing.T) {
	r, name := redistest.StartAlone(t), filepath.Join(t.TempDir(), "export")
	rdb, ctx := r.Client(), t.Context()
	export := func(step string, code, files int, more ...string) string {
		t.Helper()
		got := run(append([]string{"export", name, "--redis-url=" + r.URL()}, more...))
		if all, _ := filepath.Glob(name + "*"); got != code || len(all) != files {
			t.Errorf("%s: exit code %d and %q, want %d and %d files", step, got, all, code, files)
		}
		content, _ := os.ReadFile(name)
		return string(content)
	}
	join := func(users ...string) {
		for _, user := range users {
			rdb.Do(ctx, "zadd", "topic:{t}:members", 0, user)
		}
	}
	export("empty, without a file", 0, 1)
	export("empty again", 0, 1)
	join("ana", "bo", "cy", "di")
	export("the first records", 0, 1)
	rdb.ZRem(ctx, "topic:{t}:members", "di")
	whole := export("an ordinary deletion", 0, 1)
	if export("a mistyped prefix", 1, 1, "--key-prefix=typo:") != whole {
		t.Error("a mistyped prefix has changed the file")
	}
	if rdb.FlushAll(ctx); export("after FLUSHALL", 1, 1) != whole {
		t.Error("an empty export has changed the file")
	}
	join("eve")
	export("a write after FLUSHALL", 0, 2)
	spare, _ := filepath.Glob(name + ".*")
	if content, _ := os.ReadFile(strings.Join(spare, "")); string(content) != whole {
		t.Errorf("%q has %q", spare, content)
	}
}

func TestAnExportIsNotAppendedToAnother(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("only Linux can open standard output again for reading")
	}
	file, err := os.OpenFile(filepath.Join(t.TempDir(), "export"), os.O_WRONLY|os.O_APPEND|os.O_CREATE, 0o600)
	if err != nil {
		t.Fatal(err)
	}
	args, stdout := []string{"export", "--redis-url=" + redistest.StartAlone(t).URL()}, os.Stdout
	os.Stdout = file
	first, second := run(args), run(args)
	os.Stdout, _ = stdout, file.Close()
	if content, _ := os.ReadFile(file.Name()); first != 0 || second != 1 || strings.Count(string(content), "\n") != 2 {
		t.Errorf("exit codes %d and %d, and %q", first, second, content)
	}
}

func TestCommandsRefuseOneServerOfACluster(t *testing.T) {
	const content = `{"type":"herald","version":1}
{"type":"member","topic":"t","userId":"ana"}
{"type":"end","records":1}
`
	cluster := redistest.StartCluster(t, 3, false)
	whole := "--redis-url=" + cluster.URL()
	out := filepath.Join(t.TempDir(), "out")

	in := filepath.Join(t.TempDir(), "in")
	if err := os.WriteFile(in, []byte(content), 0o600); err != nil {
		t.Fatal(err)
	}
	if code := run([]string{"import", in, whole}); code != 0 {
		t.Fatalf("the import exited with %d", code)
	}

	for _, addr := range cluster.Addrs() {
		if code := run([]string{"export", out, "--redis-url=redis://" + addr}); code != 1 {
			t.Errorf("the export from one server exited with %d", code)
		}
	}

	if code := run([]string{"export", out, whole}); code != 0 {
		t.Errorf("the export from the Cluster exited with %d", code)
	}
}
