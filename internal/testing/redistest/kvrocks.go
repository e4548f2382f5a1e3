package redistest

import (
	"cmp"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"
)

// Kvrocks reports whether REDIS_SERVER names Apache Kvrocks.
func Kvrocks() bool { return filepath.Base(os.Getenv("REDIS_SERVER")) == "kvrocks" }

// skipOnKvrocks skips a test that needs something that Kvrocks lacks, such as "ACLs".
func skipOnKvrocks(t testing.TB, lacking string) {
	t.Helper()
	if Kvrocks() {
		t.Skip("Kvrocks has no " + lacking)
	}
}

// kvrocksLacks has what Kvrocks lacks, by the beginning of the settings and commands that ask for it.
var kvrocksLacks = map[string][]string{
	"maxmemory":              {"maxmemory"},
	"ACLs":                   {"acl", "user"},
	"Redis Cluster protocol": {"cluster"},
	"keyspace notifications": {"notify-keyspace-events"},
	"snapshots":              {"save", "dbfilename", "stop-writes-on-bgsave-error"},
	"min-replicas-to-write":  {"min-replicas"},
	"output buffer limits":   {"client-output-buffer-limit"},
	"time limit for scripts": {"lua-time-limit"},
	"CLIENT PAUSE":           {"client pause"},
}

// kvrocksCannotPass has the tests that need something else that Kvrocks lacks, or that ask for it with a
// client of their own. docs/kvrocks.md states each difference that users can notice.
var kvrocksCannotPass = map[string]string{
	"TestBackupAndRestore":                        "snapshots",
	"TestPatterns":                                "ACLs",
	"TestTicketsOutliveARefusedAppend":            "maxmemory",
	"TestEntriesWaitWhileRedisIsOutOfMemory":      "maxmemory",
	"TestNoWindowHoldsMore":                       "append-only file",
	"TestLeavingUnderLoad":                        "append-only file",
	"TestANodeThatHearsAnotherDeploymentSaysSo":   "databases",
	"TestDeploymentsOnOneRedisDoNotHearEachOther": "databases",
	"TestExplainNamesTheCause":                    "restart that loses the data",
	"TestAReadOnlyRedisTurnsAServingNodeRed":      "REPLICAOF NO ONE while it synchronises",
	"TestWaitReplicas":                            "scripts on replicas",
	"TestNoEntryIsLostWhenRedisRestarts":          "scripts that are atomic across a crash",
	"TestAChangeOfRoutingLosesAndDoublesNothing":  "order between PSUBSCRIBE and a PUBLISH outside a script",

	"TestARedisThatCannotServeIsReportedAndNoStreamHangs/a_replica": "scripts on replicas",
}

func skipIfLacking(t testing.TB, request string) {
	t.Helper()
	for lacking, prefixes := range kvrocksLacks {
		if slices.ContainsFunc(prefixes, func(p string) bool { return strings.HasPrefix(request, p) }) {
			skipOnKvrocks(t, lacking)
		}
	}
}

// kvrocksArgs returns the arguments of a Kvrocks with deploy/kvrocks.conf, given those of redis-server.
func (s *Server) kvrocksArgs(port string, args []string) []string {
	s.t.Helper()
	test, _, _ := strings.Cut(s.t.Name(), "/")
	if lacking := cmp.Or(kvrocksCannotPass[test], kvrocksCannotPass[s.t.Name()]); lacking != "" {
		skipOnKvrocks(s.t, lacking)
	}
	file := filepath.Join(s.dir, "kvrocks.conf") // a copy, because CONFIG REWRITE writes to it
	if err := os.WriteFile(file, kvrocksConfig(s.t), 0o600); err != nil {
		s.t.Fatal(err)
	}
	list := []string{"-c", file, "--port", port, "--dir", s.dir, "--log-dir", "stdout", "--log-level", "warning"}
	for len(args) > 0 {
		end := 1
		for end < len(args) && !strings.HasPrefix(args[end], "--") {
			end++
		}
		name, value := args[0], strings.Join(args[1:end], " ")
		args = args[end:]
		skipIfLacking(s.t, strings.TrimPrefix(name, "--"))
		switch name {
		case "--appendonly", "--repl-diskless-sync-delay", "--enable-debug-command", "--hz":
		case "--appendfsync":
			if value == "always" {
				list = append(list, "--rocksdb.write_options.sync", "yes")
			}
		case "--rename-command":
			if strings.HasSuffix(value, " ") {
				value += `""`
			}
			fallthrough
		default:
			list = append(list, name, value)
		}
	}
	return list
}

// kvrocksConfig looks for the file from the test's directory upwards.
func kvrocksConfig(t testing.TB) []byte {
	t.Helper()
	dir, err := os.Getwd()
	for ; err == nil && dir != filepath.Dir(dir); dir = filepath.Dir(dir) {
		if text, err := os.ReadFile(filepath.Join(dir, "deploy", "kvrocks.conf")); err == nil {
			return text
		}
	}
	t.Fatalf("deploy/kvrocks.conf was not found (%v)", err)
	return nil
}

// skipper is a hook that skips a test when it asks Kvrocks for something that it lacks.
type skipper struct{ t testing.TB }

func (skipper) DialHook(next redis.DialHook) redis.DialHook { return next }

func (skipper) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return next
}

func (s skipper) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		request := strings.ToLower(fmt.Sprintln(cmd.Args()[:min(3, len(cmd.Args()))]...))
		skipIfLacking(s.t, strings.TrimPrefix(request, "config set "))
		return next(ctx, cmd)
	}
}
