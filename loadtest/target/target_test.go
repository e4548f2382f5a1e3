//go:build linux

package target

import (
	"bytes"
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"go.uber.org/goleak"

	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
	"herald/loadtest/clients"
	"herald/loadtest/measure"
	"herald/loadtest/wire"
)

func TestMain(m *testing.M) {
	goleak.VerifyTestMain(redistest.Settled(m))
}

func TestConnect(t *testing.T) {
	s, err := Connect(Existing{URL: "http://127.0.0.1:3000", RedisURL: "redis://127.0.0.1:6379/", AdminURL: "http://127.0.0.1:3001/", PID: os.Getpid(), RedisPID: 7, Key: "k"})
	if err != nil {
		t.Fatal(err)
	}
	if s.Addr != "127.0.0.1:3000" || s.Redis != "127.0.0.1:6379" || s.Admin != "http://127.0.0.1:3001" || len(s.Processes.Server) == 0 || s.Processes.Redis[0] != 7 {
		t.Errorf("%+v", s)
	}
	for _, bad := range []Existing{
		{URL: "127.0.0.1:3000"}, {URL: "http://127.0.0.1"}, {URL: "https://127.0.0.1:3000"}, {URL: "http://127.0.0.1:3000/x"}, {},
		{URL: "http://127.0.0.1:3000", RedisURL: "http://127.0.0.1:6379"},
	} {
		if _, err := Connect(bad); err == nil {
			t.Errorf("%+v passes", bad)
		}
	}
}

// In every dialect the publish request and the upgrade contain the user, or the session.
func TestDialects(t *testing.T) {
	for _, kind := range Kinds {
		d, err := kind.dialect("secret-key")
		if err != nil {
			t.Fatal(err)
		}
		if h, ok := d.(*herald); ok {
			h.sessions = []string{"", "the-session"}
		}
		request := wire.NewTemplate(d.Notify("h:1", wire.Message(100))).Append(nil, 1, wire.Stamp{Due: 3, Number: 4})
		if stamp, ok := wire.FindStamp(request); !ok || stamp.Number != 4 || !bytes.Contains(request, []byte(wire.UserID(1))) {
			t.Errorf("%s: %s", kind, request)
		}
		upgrade := string(d.Upgrade("h:1", 1, 17))
		if !strings.Contains(upgrade, wire.UserID(1)) && !strings.Contains(upgrade, "the-session") {
			t.Errorf("%s: %s", kind, upgrade)
		}
		if kind.About() == "" {
			t.Errorf("no description of %s", kind)
		}
	}
	h := &herald{sessions: []string{"s"}}
	if !strings.Contains(string(h.Upgrade("h:1", 0, 17)), "since=17") || strings.Contains(string(h.Upgrade("h:1", 0, -1)), "since") {
		t.Error("since")
	}
}

func TestFramesThatOpen(t *testing.T) {
	for _, c := range []struct {
		d      Dialect
		frame  string
		answer string
		open   bool
	}{
		{&herald{}, `{"type":"hello","userId":"u"}`, "", true}, {&herald{}, `{"type":"pong"}`, "", false}, {&herald{}, `{"type":"bye"}`, "", false},
		{socketIO{}, `0{"sid":"x"}`, "40", false}, {socketIO{}, `40{"sid":"x"}`, "", true}, {socketIO{}, "2", "3", false}, {socketIO{}, `42["x"]`, "", false},
	} {
		if answer, open := c.d.Frame([]byte(c.frame)); string(answer) != c.answer || open != c.open {
			t.Errorf("%T %s: %q, %t", c.d, c.frame, answer, open)
		}
	}
}

func TestAnExitIsReportedWithItsReason(t *testing.T) {
	p, err := start("it", processOptions{}, "sh", "-c", "echo one; echo because >&2; exit 3")
	if err != nil {
		t.Fatal(err)
	}
	defer p.stop()
	if line, err := p.line(t.Context(), patience); err != nil || line != "one" {
		t.Errorf("%q, %v", line, err)
	}
	_, err = p.line(t.Context(), patience)
	if err == nil || !strings.Contains(err.Error(), "exit status 3") || !strings.Contains(err.Error(), "because") {
		t.Errorf("line: %v", err)
	}
	if err := p.await(t.Context(), func() bool { return false }); err == nil || !strings.Contains(err.Error(), "because") {
		t.Errorf("await: %v", err)
	}
}

func TestStopEndsTheWholeGroup(t *testing.T) {
	p, err := start("it", processOptions{}, "sh", "-c", "sleep 1000 & echo $!; wait")
	if err != nil {
		t.Fatal(err)
	}
	line, err := p.line(t.Context(), patience)
	if err != nil {
		t.Fatal(err)
	}
	p.stop()
	p.stop() // has no effect
	await.True(t, "the child has ended", func() bool {
		b, err := os.ReadFile(filepath.Join("/proc", line, "stat"))
		return err != nil || bytes.Contains(b, []byte(") Z "))
	})
}

func TestBareEnvironment(t *testing.T) {
	t.Setenv("HERALD_SURPRISE", "1")
	for bare, want := range map[bool]string{true: "[]", false: "[1]"} {
		p, err := start("it", processOptions{bare: bare}, "/bin/sh", "-c", "echo [$HERALD_SURPRISE]")
		if err != nil {
			t.Fatal(err)
		}
		if line, err := p.line(t.Context(), patience); err != nil || line != want {
			t.Errorf("bare %t: %q, %v", bare, line, err)
		}
		p.stop()
	}
}

// Linux picks among about 7,000 ports, so without a reservation some of these would be equal.
func TestAFreeAddressIsReserved(t *testing.T) {
	seen := map[string]bool{}
	for range 500 {
		addr, err := freeAddress()
		if err != nil || seen[addr] {
			t.Fatalf("%s after %d others: %v", addr, len(seen), err)
		}
		seen[addr] = true
		l, err := net.Listen("tcp", addr)
		if err != nil {
			t.Fatal(err)
		}
		_ = l.Close()
	}
}

func TestTailKeepsTheEnd(t *testing.T) {
	var out tail
	for i := range 5000 {
		fmt.Fprintln(&out, i)
	}
	if s := out.String(); len(s) > tailSize || !strings.HasSuffix(s, "\n4999") {
		t.Errorf("%d bytes, …%q", len(s), s[len(s)-20:])
	}
}

func TestMissingProgramsAreReported(t *testing.T) {
	if _, err := lookPath("no-such-program"); !errors.Is(err, ErrMissing) {
		t.Error(err)
	}
	b := &Builder{}
	b.Use(filepath.Join(t.TempDir(), "no-gateway"))
	if _, err := exec.LookPath("redis-server"); err == nil {
		if s, err := (Setup{}).Start(t.Context(), b); err == nil {
			s.Close()
			t.Error("a gateway without a program starts")
		}
	}
}

var _ clients.Speaker = Dialect(nil)

func TestProcessTreeOfAServer(t *testing.T) {
	p, err := start("it", processOptions{}, "sh", "-c", "sleep 1000 & echo x; wait")
	if err != nil {
		t.Fatal(err)
	}
	defer p.stop()
	if _, err := p.line(t.Context(), patience); err != nil {
		t.Fatal(err)
	}
	s := &Server{}
	if err := s.started(p); err != nil || len(s.Processes.Server) != 2 {
		t.Errorf("%v, %v", s.Processes, err)
	}
	if _, err := measure.CPUOf(s.Processes.Server); err != nil {
		t.Error(err)
	}
}
