package main

import (
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"herald/internal/backup"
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
