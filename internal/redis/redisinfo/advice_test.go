package redisinfo

import (
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/await"
	"herald/internal/testing/proctest"
	"herald/internal/testing/redistest"
)

// installed is a Redis as an operator runs it. Unlike with redistest, no flag overrides its config file.
type installed struct {
	*redis.Client
	t       *testing.T
	dir     string
	port    string
	command string // the arguments, as a shell reads them
	kill    func()
}

// install starts a Redis with one key, and with settings in a config file or else on its command line.
func install(t *testing.T, withFile bool, settings ...string) *installed {
	if redistest.Kvrocks() {
		t.Skip("Kvrocks has other settings")
	}
	addr := redistest.FreeAddr(t)
	s := &installed{Client: redis.NewClient(&redis.Options{Addr: addr, ReadTimeout: time.Minute}), t: t, dir: t.TempDir(), kill: func() {}}
	t.Cleanup(func() { _ = s.Close(); s.kill() })
	_, s.port, _ = net.SplitHostPort(addr)
	settings = append([]string{"bind 127.0.0.1", "port " + s.port}, settings...)
	if s.command = "--" + strings.Join(settings, " --"); withFile {
		s.command = "redis.conf"
		if err := os.WriteFile(filepath.Join(s.dir, s.command), []byte(strings.Join(settings, "\n")+"\n"), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	s.restart()
	s.shell("redis-cli SET precious data")
	return s
}

// restart kills the server, so that it saves nothing more, and starts it again.
func (s *installed) restart() {
	s.t.Helper()
	s.kill()
	cmd := exec.Command("sh", "-c", `exec "$0" `+s.command, redistest.Program(s.t))
	cmd.Dir, cmd.SysProcAttr = s.dir, proctest.Attr(syscall.SIGKILL)
	if err := cmd.Start(); err != nil {
		s.t.Fatal(err)
	}
	s.kill = func() { _ = cmd.Process.Kill(); _ = cmd.Wait() }
	await.True(s.t, "Redis responds with "+s.command, func() bool {
		conn, err := net.Dial("tcp", s.Options().Addr) // go-redis pauses after a failed dial
		return err == nil && conn.Close() == nil && s.Ping(s.t.Context()).Err() == nil
	})
}

// shell runs commands in which redis-cli reaches this server.
func (s *installed) shell(script string) {
	s.t.Helper()
	script = fmt.Sprintf(`cli() { %q -e -p %s "$@"; }; `, redistest.Require(s.t, "redis-cli"), s.port) + strings.ReplaceAll(script, "redis-cli", "cli")
	if out, err := exec.Command("sh", "-ec", script).CombinedOutput(); err != nil {
		s.t.Fatalf("%s: %v\n%s", script, err, out)
	}
}

var adviceStep = regexp.MustCompile(`(CONFIG SET .+?), then|then (CONFIG REWRITE)|INFO persistence shows (.+?), then|add (--.+?) to Redis's command line`)

// follow does what advice says, in its order, and returns the setting that it has changed.
func (s *installed) follow(advice string) (setting string) {
	s.t.Helper()
	for _, step := range adviceStep.FindAllStringSubmatch(strings.ReplaceAll(advice, ", then", ", then then"), -1) {
		switch {
		case step[1] != "":
			setting = strings.Fields(step[1])[2]
			fallthrough
		case step[2] != "":
			s.shell("redis-cli " + step[1] + step[2])
		case step[3] != "":
			for _, field := range regexp.MustCompile(`\w+:\w+`).FindAllString(step[3], -1) {
				await.True(s.t, field, func() bool { return strings.Contains(s.Info(s.t.Context(), "persistence").Val(), field) })
			}
		default:
			s.command += " " + step[4]
		}
	}
	return setting
}

func (s *installed) setting(name string) string {
	s.t.Helper()
	value, ok := s.ConfigGet(s.t.Context(), name).Val()[name]
	if !ok {
		s.t.Fatalf("no setting %q", name)
	}
	return value
}

func (s *installed) requireData() {
	s.t.Helper()
	if got, err := s.Get(s.t.Context(), "precious").Result(); got != "data" {
		s.t.Errorf("the data is lost: %v", err)
	}
}

// slowSave makes Redis take 0.2 s to write the key, so that a restart without waiting for that loses it.
const slowSave = "rdb-key-save-delay 200000"

func TestAdviceIsSafeAndLasts(t *testing.T) {
	t.Parallel()
	const aof = "appendonly yes"
	for _, c := range []struct {
		check    string
		settings []string
		pretend  func(*Report)
	}{
		{"persistence", []string{"save 3600 1", slowSave}, nil},
		{"persistence", []string{`save ""`, slowSave}, nil},
		{"persistence", []string{aof, "appendfsync no"}, nil},
		{CheckPolicy, []string{aof, "maxmemory-policy allkeys-lru"}, nil},
		{"memory", []string{aof}, nil},
		{"memory", []string{aof, "maxmemory 64mb"}, func(r *Report) { r.Info.UsedMemory = 63 << 20 }},
		{"clients", []string{aof, "maxclients 20"}, func(r *Report) { r.Info.Clients = 19 }},
		{"replication", []string{aof}, func(r *Report) { r.Info.Replicas = []Replica{{State: "online"}} }},
		{"subscriber buffer", []string{aof, "client-output-buffer-limit pubsub 1mb 1mb 1"}, nil},
		{"subscriber buffer", []string{aof, "client-output-buffer-limit pubsub 0 0 0"}, nil},
		{"slow log", []string{aof, "slowlog-log-slower-than -1"}, nil},
		{"keyspace notifications", []string{aof, "notify-keyspace-events KEA"}, nil},
		{"cluster", []string{aof}, func(r *Report) { r.Servers = []Report{*r} }},
	} {
		for _, withFile := range []bool{true, false} {
			t.Run(fmt.Sprint(c.check, c.settings, " config file: ", withFile), func(t *testing.T) {
				s := install(t, withFile, c.settings...)
				r := take(t, s.Client)
				if c.pretend != nil {
					c.pretend(&r)
				}
				found := Examine(r, Circumstances{Budget: patient})
				advice := found[slices.IndexFunc(found, func(f Finding) bool { return f.Name == c.check })].Advice
				before := s.ConfigGet(t.Context(), "*").Val()
				name := s.follow(advice)
				changed := s.setting(name)
				s.restart()
				if s.requireData(); changed == before[name] || s.setting(name) != changed {
					t.Errorf("%s was %q, became %q, and is %q after a restart: %s", name, before[name], changed, s.setting(name), advice)
				}
			})
		}
	}
}

func TestTheGuidesCommandsAreSafeAndLast(t *testing.T) {
	t.Parallel()
	page, err := os.ReadFile("../../../docs/redis.md")
	if err != nil {
		t.Fatal(err)
	}
	s := install(t, true, "maxmemory-policy allkeys-lru", slowSave)
	s.shell("redis-cli SAVE")
	for _, block := range regexp.MustCompile("(?s)```sh\n(.*?)```").FindAllStringSubmatch(string(page), -1) {
		if strings.Contains(block[1], "redis-cli") && !strings.Contains(block[1], "--rdb") {
			s.shell(block[1])
			s.restart()
		}
	}
	s.requireData()
	users := fmt.Sprint(s.Do(t.Context(), "ACL", "USERS").Val())
	if aof, policy := s.setting("appendonly"), s.setting("maxmemory-policy"); aof != "yes" || policy != "noeviction" || !strings.Contains(users, "herald") {
		t.Errorf("appendonly %s, maxmemory-policy %s, users %s", aof, policy, users)
	}
}

func TestAdviceFitsTheCircumstances(t *testing.T) {
	r := sound()
	r.Config.KeyspaceEvents = "Kgx"
	if got := level(t, Examine(r, Circumstances{ForeignSessions: true}), "keyspace notifications"); got != OK {
		t.Errorf("notifications that end another program's sessions: %s", got)
	}
	r.Info.MaxMemory, r.Info.Policy, r.Info.UsedMemory, r.Config = 0, "volatile-lru", 1<<30, nil
	for _, want := range []string{"policy first", "maxmemory 1600mb", "every primary and replica", "provider's settings"} {
		if got := examineMemory(r).Advice; !strings.Contains(got, want) {
			t.Errorf("no %q in %s", want, got)
		}
	}
}
