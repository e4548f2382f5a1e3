package redisinfo

import (
	"slices"
	"strings"
	"testing"
	"time"

	"herald/internal/redis/redisx"
	"herald/internal/testing/redistest"
)

func triedCommands() (names []string) {
	for _, line := range trial {
		names = append(names, strings.Fields(line)[0])
	}
	slices.Sort(names)
	return slices.Compact(names)
}

func TestTheTrialHasEveryCommandOfTheScripts(t *testing.T) {
	tried := slices.Concat(triedCommands(), optional, []string{"publish"}) // echo runs the last
	for _, name := range needed {
		if !slices.Contains(tried, name.(string)) {
			t.Errorf("trial in rehearse.go does not run %s", name)
		}
	}
}

func TestTheTrialNamesEachCommandThatIsDenied(t *testing.T) {
	server := redistest.StartAlone(t)
	rdb := server.Client()
	r := Rehearsal{Budget: time.Minute}
	rdb.ConfigResetStat(t.Context())
	if f := r.tryCommands(t.Context(), rdb); f.Level != OK || rdb.DBSize(t.Context()).Val() != 0 {
		t.Errorf("%+v, and %d keys are left", f, rdb.DBSize(t.Context()).Val())
	}
	if stats := rdb.Info(t.Context(), "errorstats").Val(); strings.Contains(stats, "errorstat_") {
		t.Errorf("commands of the trial fail on a good server:\n%s", stats)
	}
	for _, name := range append(triedCommands(), "eval", "evalsha") {
		rdb.Do(t.Context(), "ACL", "SETUSER", "default", "+@all", "-"+name)
		if f := r.tryCommands(t.Context(), rdb); f.Level != Fail || !strings.HasSuffix(f.Text, ": "+strings.ToUpper(name)) {
			t.Errorf("without %s: %+v", name, f)
		}
	}
	rdb.Do(t.Context(), "ACL", "SETUSER", "default", "+@all")
	rdb.ConfigSet(t.Context(), "maxmemory", "1")
	if f := r.tryCommands(t.Context(), rdb); f.Level != Fail || !strings.Contains(f.Text, "out of memory") {
		t.Errorf("a full Redis: %+v", f)
	}
}

func TestValkeyReportsItsModeUnderAnotherName(t *testing.T) {
	info := parseInfo("redis_version:7.2.4\r\nvalkey_version:9.1.0\r\nserver_mode:cluster\r\n")
	if f := examineVersion(*info, nil, false); f.Level != Fail || !strings.Contains(f.Advice, "redis+cluster://") {
		t.Errorf("%+v", f)
	}
}

func TestRehearsalSaysWhetherWritesAreProtectedByDefault(t *testing.T) {
	t.Parallel()
	r := Rehearsal{Budget: time.Minute, WaitReplicas: redisx.AutoReplicas, WaitTimeout: 2 * time.Second}

	if found := r.tryReplicas(t.Context(), redistest.StartAlone(t).Client()); len(found) != 0 {
		t.Errorf("without replicas: %+v", found)
	}

	primary, replicas := redistest.StartReplicated(t, 1)
	if got := level(t, r.tryReplicas(t.Context(), primary.Client()), "WAIT"); got != OK {
		t.Errorf("with a healthy replica: %s", got)
	}

	replicas[0].Stop()
	r.WaitTimeout = time.Millisecond
	if found := r.tryReplicas(t.Context(), primary.Client()); level(t, found, "WAIT") != Warn || !strings.Contains(found[0].Text, "unprotected") {
		t.Errorf("with a frozen replica: %+v", found)
	}
}
