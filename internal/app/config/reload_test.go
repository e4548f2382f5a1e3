package config

import (
	"bytes"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"herald/auth"
	"herald/internal/server/api/module"
)

// watched is a file whose lines a reloader uses.
type watched struct {
	t    *testing.T
	path string
	log  bytes.Buffer
	used []string
	*Reloader
}

func watch(t *testing.T, text string) *watched {
	w := &watched{t: t, path: filepath.Join(t.TempDir(), "file")}
	w.write(text)
	w.Reloader = &Reloader{log: slog.New(slog.NewTextHandler(&w.log, nil)), sources: []*source{{name: "HERALD_X_FILE", load: func(read module.ReadFile) (func(), error) {
		b, err := read(w.path)
		if err == nil && !strings.HasPrefix(string(b), "good") {
			err = errors.New(w.path + " is bad")
		}
		return func() { w.used = append(w.used, string(b)) }, err
	}}}}
	w.judge(w.sources[0], true)
	return w
}

func (w *watched) write(text string) {
	w.t.Helper()
	if err := os.WriteFile(w.path, []byte(text), 0o600); err != nil {
		w.t.Fatal(err)
	}
}

func (w *watched) expect(used string, refused int64, lines int) {
	w.t.Helper()
	if last := w.used[len(w.used)-1]; last != used || w.refused.Load() != refused || strings.Count(w.log.String(), "\n") != lines {
		w.t.Errorf("%q is used, want %q; %d refused, want %d; want %d lines of log:\n%s", last, used, w.refused.Load(), refused, lines, w.log.String())
	}
}

func TestAFileIsUsedWhenItHasSettled(t *testing.T) {
	w := watch(t, "good 1")
	w.expect("good 1", 0, 0)
	w.write("good 2, half")
	if wait := w.look(); wait != reloadSettled {
		t.Errorf("it looks again after %v", wait)
	}
	w.write("good 2, half and half")
	w.look()
	w.expect("good 1", 0, 0)
	if wait := w.look(); wait != reloadEvery {
		t.Errorf("it looks again after %v", wait)
	}
	w.expect("good 2, half and half", 0, 1)
	w.look()
	w.expect("good 2, half and half", 0, 1)
}

func TestABadFileKeepsTheOldValueAndIsLoggedOnce(t *testing.T) {
	w := watch(t, "good")
	for i, spoil := range []func(){
		func() { w.write("bad") },
		func() { w.write("") },
		func() { _ = os.Remove(w.path) },
		func() { _ = syscall.Mkfifo(w.path, 0o600) }, // reading would wait for a writer
	} {
		spoil()
		for range 4 {
			w.look()
		}
		w.expect("good", 1, i+1)
	}
	if text := w.log.String(); strings.Count(text, "setting=HERALD_X_FILE") != 4 || strings.Count(text, w.path) != 4 {
		t.Errorf("a line lacks the setting or the file:\n%s", text)
	}
	w.Reload()
	w.expect("good", 1, 5)
	_ = os.Remove(w.path)
	w.write("good again")
	w.Reload() // at once
	w.expect("good again", 0, 6)
}

func TestAReplacedLinkIsAChange(t *testing.T) {
	w := watch(t, "good 1")
	dir := filepath.Dir(w.path)
	for _, name := range []string{"1", "2"} { // as kubelet writes a Secret
		if err := errors.Join(os.Mkdir(filepath.Join(dir, name), 0o700), os.WriteFile(filepath.Join(dir, name, "file"), []byte("good "+name), 0o600)); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(os.Remove(w.path), os.Symlink("1", filepath.Join(dir, "..data")), os.Symlink("..data/file", w.path)); err != nil {
		t.Fatal(err)
	}
	w.look()
	w.look()
	w.expect("good 1", 0, 0)
	if err := errors.Join(os.Symlink("2", filepath.Join(dir, "..data_tmp")), os.Rename(filepath.Join(dir, "..data_tmp"), filepath.Join(dir, "..data"))); err != nil {
		t.Fatal(err)
	}
	w.look()
	w.look()
	w.expect("good 2", 0, 1)
}

// someSettings has a setting that is reloaded, and one that is not.
type someSettings struct {
	APIKeys         Entries `name:"api-keys" secret:"" reload:""`
	RecipientsToken string  `secret:""`
}

var reloadKeys = module.Reload{Setting: "HERALD_API_KEYS", Parse: func(lines []string, _ module.ReadFile) (func(), error) {
	_, err := auth.ParseAPIKeys(lines)
	return func() {}, err
}}

// withFile returns someSettings, of which one is in a file with that text.
func withFile(t *testing.T, setting, text string) (_ *Settings, path string) {
	t.Helper()
	path = filepath.Join(t.TempDir(), "secret")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	s := New(Program{}, []any{new(someSettings)})
	err := s.Read(nil, []string{setting + "_FILE=" + path})
	if err == nil {
		err = s.Load(true)
	}
	if err != nil {
		t.Fatal(err)
	}
	return s, path
}

func TestASettingThatIsReadOnlyAtTheStartIsNeverRefused(t *testing.T) {
	s, file := withFile(t, "HERALD_RECIPIENTS_TOKEN", "a token")
	var log bytes.Buffer
	r, err := s.NewReloader(nil, slog.New(slog.NewTextHandler(&log, nil)))
	if err != nil {
		t.Fatal(err)
	}
	if err := os.Remove(file); err != nil {
		t.Fatal(err)
	}
	r.Reload()
	if n := r.refused.Load(); n != 0 || strings.Count(log.String(), "HERALD_RECIPIENTS_TOKEN_FILE") != 1 || !strings.Contains(log.String(), "before a restart") {
		t.Errorf("%d refused, and the log has:\n%s", n, log.String())
	}
}

func TestAReloadedFileIsExaminedToo(t *testing.T) {
	const secret = "0123456789abcdef0123456789abcdef"
	s, path := withFile(t, "HERALD_API_KEYS", "shop:"+secret)
	r, err := s.NewReloader([]module.Reload{reloadKeys}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	for text, want := range map[string]string{"shop:${SHOP_SECRET_VALUE}": "expanded", "shop:" + secret + " # new": "comment"} {
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		if _, _, err := r.sources[0].read(); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: %v", text, err)
		}
	}
}

func TestTheTagReloadMustAgreeWithTheModules(t *testing.T) {
	for setting, reloads := range map[string][]module.Reload{
		"HERALD_API_KEYS":         nil,
		"HERALD_RECIPIENTS_TOKEN": {{Setting: "HERALD_RECIPIENTS_TOKEN", Parse: reloadKeys.Parse}},
	} {
		s, _ := withFile(t, setting, "a value")
		if _, err := s.NewReloader(reloads, slog.New(slog.DiscardHandler)); err == nil || !strings.HasPrefix(err.Error(), setting) {
			t.Errorf("%s: %v", setting, err)
		}
	}
}
