package box

import (
	"crypto/rand"
	"flag"
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// For the rate, the setups with and without persistence alternate in three rounds of 2 s, with 32 publishers and no
// connected clients. The sizes are from one run with 10,000 users, and messages of 200 bytes with a kind and a ttl.
// An import of 100,000 rows took 5.5 s and 46 MiB.
//
// A page view that changes nothing causes no sync of its own. At 50 views a second there are 0.04 syncs for each,
// from the node's heartbeats and from storing sessions' uses every 5 s. That is strace -e fdatasync,fsync on Redis
// 7.0 during 250 views (connect, counts, list, close), with JWTs or with sessions. Acks and marks are changes, and
// counts store a user's index after every 32 notifications. go test -run PageViews ./tests/box checks the writes.
//
// A full directory fits its machine. With 1 GiB, and 1,740,000 notifications of 17,400 users in 99% of the default
// maxmemory, all processes together peak at 763 MiB during a backup. They take 759 MiB while every user is notified
// during a rewrite, 717 MiB while trimming, and 686 MiB in the steps of a restore. make fill MACHINE=1024 samples
// their proportional set sizes ten times a second, without a memory cap or connected clients. Its inboxes are
// copies, which fragment less than grown ones.

var measure = flag.Bool("measure", false, "run TestMeasure…, for the figures in docs/reference/benchmarks.md")

const measuredUsers = 10_000

// measuredNotification has a message of 200 bytes, half of which are random.
func measuredNotification(n int64) string {
	return fmt.Sprintf(`{"userId":"u%d","kind":"comment.new","ttl":"24h","message":{"title":"Somebody has commented on your post in the project that you follow","url":"/posts/%07d","text":"%s"}}`,
		n%measuredUsers, n, rand.Text()+rand.Text()+rand.Text()+rand.Text()[:15])
}

// peak returns the most memory that a running process has had, in MiB, or 0.
func peak(pid int) (mib float64) {
	status, _ := os.ReadFile(fmt.Sprintf("/proc/%d/status", pid))
	_, rest, _ := strings.Cut(string(status), "VmHWM:")
	_, _ = fmt.Sscan(rest, &mib)
	return mib / 1024
}

// logCommand runs a command, and logs its output, memory and CPU time.
func logCommand(t *testing.T, env []string, args ...string) {
	var out strings.Builder
	cmd := exec.Command(gatewaytest.Build(t), args...)
	cmd.Env, cmd.Stderr = env, &out
	check(t, cmd.Start())
	done := make(chan error)
	go func() { done <- cmd.Wait() }()
	for mib := 0.0; ; {
		select {
		case <-time.After(10 * time.Millisecond):
			mib = max(mib, peak(cmd.Process.Pid))
		case err := <-done:
			cpu := cmd.ProcessState.UserTime() + cmd.ProcessState.SystemTime()
			t.Logf("%sThe command took %.0f MiB and %.1f s of CPU time.", &out, mib, cpu.Seconds())
			check(t, err)
			return
		}
	}
}

func TestMeasureSizes(t *testing.T) {
	if !*measure {
		t.Skip("needs -measure")
	}
	env, file := settings(t, t.TempDir(), "redis-server"), filepath.Join(t.TempDir(), "herald.rdb")
	g, stored := gatewaytest.Start(t, env...), int64(0)
	for _, size := range []int64{100_000, 1_000_000} {
		for batch := make([]string, 1000); stored < size; {
			for i := range batch {
				batch[i] = measuredNotification(stored)
				stored++
			}
			backend(t, g, "POST", "/notify/batch", `{"notifications":[`+strings.Join(batch, ",")+`]}`)
		}
		g.Stop()
		began := time.Now()
		g = gatewaytest.Start(t, env...)
		t.Logf("%d notifications: ready after %.1f s; the gateway took %.0f MiB, and Redis %.0f", size, time.Since(began).Seconds(), peak(g.PID()), peak(child(t, g)))
		logCommand(t, env, "backup", file)
		t.Logf("Meanwhile the gateway took %.0f MiB.", peak(g.PID()))
		logCommand(t, env, "restore", file, "--data", t.TempDir())
	}
}

func TestMeasureRate(t *testing.T) {
	if !*measure {
		t.Skip("needs -measure")
	}
	const rounds, length = 3, 2 * time.Second
	gateways := []*gatewaytest.Gateway{
		gatewaytest.Start(t, settings(t, t.TempDir(), "redis-server")...),
		gatewaytest.Start(t, gatewaytest.Settings(redistest.StartAlone(t).URL())...),
	}
	var sent [2]atomic.Int64
	for turn := range 2 * rounds {
		var publishers sync.WaitGroup
		g, count, end := gateways[turn%2], &sent[turn%2], time.Now().Add(length)
		for range 32 {
			publishers.Go(func() {
				for time.Now().Before(end) {
					n := count.Add(1)
					if a, err := g.Try("POST", "/notify", measuredNotification(n), gatewaytest.BearerKey, fmt.Sprint("Idempotency-Key: k", n)); a.Status != http.StatusOK {
						t.Errorf("%d %s %v", a.Status, a.Body, err)
						return
					}
				}
			})
		}
		publishers.Wait()
	}
	seconds := int64(rounds * length / time.Second)
	t.Logf("publishes per second: %d with --data, %d without persistence", sent[0].Load()/seconds, sent[1].Load()/seconds)
}
