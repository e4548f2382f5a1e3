package box

import (
	"flag"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"herald/internal/redis/box"
	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
)

var machineMiB = flag.Int64("fill.machine", 0, "run TestAFullDirectoryFitsItsMachine for a machine of that many MiB")

// systemBytes is what the processes must leave to the kernel and the other services.
const systemBytes = 128 << 20

// A memory cap needs privileges, so this adds up the memory of all processes that the test has started.
func TestAFullDirectoryFitsItsMachine(t *testing.T) {
	if *machineMiB == 0 {
		t.Skip("needs -fill.machine")
	}

	machine := *machineMiB << 20
	limit := int64(box.DefaultMaxMemory(uint64(machine)))
	file := filepath.Join(t.TempDir(), "herald.rdb")
	c := newCrowd(t, fmt.Sprint("maxmemory ", limit))

	phase := func(name string, work func()) {
		peak := peakDuring(work)
		t.Logf("%s: %d MiB, %d%% of the machine", name, peak>>20, 100*peak/machine)

		if peak < limit/2 || peak > machine-systemBytes {
			t.Errorf("%s: want at least %d MiB, and at most %d", name, limit/2>>20, (machine-systemBytes)>>20)
		}
	}

	phase("fill", func() { c.growTo(limit * 99 / 100) }) // at 100%, auto would trim at once
	t.Logf("%d users with 100 notifications each in a maxmemory of %d MiB", c.users, limit>>20)

	phase("rewrite", func() { c.duringRewrite(func() {}) })
	phase("backup", func() { command(t, c.env, 0, "Backed up", "backup", file) })

	phase("trim during a rewrite", func() {
		c.duringRewrite(func() { command(t, c.env, 0, "Deleted", "trim", "--yes") })
	})

	phase("notify everybody during a rewrite", func() {
		c.duringRewrite(func() {
			c.signalFork(syscall.SIGSTOP) // the worst case: it keeps all of its pages until the last publish
			defer c.signalFork(syscall.SIGCONT)

			c.notifyEverybody()
		})
	})

	backend(t, c.g, "PUT", "/users/u1/contact", `{"email":"new@example.com"}`)
	c.g.Stop()

	var advice string
	phase("restore", func() { advice = command(t, c.env, 0, fmt.Sprint(c.users, " inboxes"), "restore", file) })
	phase("export and import", func() { c.shell(step(t, advice, `1\. .*\n(.*)`)) })

	phase("start paused, erase and resume", func() {
		c.g = gatewaytest.Start(t, c.env...)
		backend(t, c.g, "DELETE", "/users/u2", "")
		backend(t, c.g, "POST", "/sending/resume", "")
		if contact := backend(t, c.g, "GET", "/users/u1/contact", ""); !strings.Contains(contact, "new@") {
			t.Errorf("the contact is %s", contact)
		}
		c.g.Stop()
	})

	phase("undo the restore", func() { c.shell(step(t, advice, `To go back:\n(.*)`)) })
}

// duringRewrite starts a rewrite, calls work, and waits for the rewrite to succeed.
func (c *crowd) duringRewrite(work func()) {
	check(c.t, c.rdb.BgRewriteAOF(c.t.Context()).Err())
	work()

	ended := await.Within(time.Hour, func() bool { return c.info("aof_rewrite_in_progress") == 0 })
	if !ended || c.info("aof_rewrites_consecutive_failures") > 0 {
		c.t.Fatalf("the rewrite has not succeeded:\n%s", c.g.Log())
	}
}

func (c *crowd) notifyEverybody() {
	for first := 0; first < c.users; first += 500 {
		var batch []string
		for user := first; user < min(first+500, c.users); user++ {
			_, message, _ := strings.Cut(measuredNotification(int64(user)), `"message":`)
			batch = append(batch, fmt.Sprintf(`{"userId":"u%d","message":%s`, user, message))
		}

		response := backend(c.t, c.g, "POST", "/notify/batch", `{"notifications":[`+strings.Join(batch, ",")+`]}`)
		if strings.Count(response, `"id":`) != len(batch) {
			c.t.Fatalf("not all were stored: %.500s", response)
		}
	}
}

func (c *crowd) shell(line string) {
	cmd := exec.CommandContext(c.t.Context(), "/bin/sh", "-c", line)
	cmd.Env = c.env

	if out, err := cmd.CombinedOutput(); err != nil {
		c.t.Fatalf("%s: %v\n%s", line, err, out)
	}
}

// peakDuring returns the most memory that the test's processes have had together, in samples ten times a second.
func peakDuring(work func()) (peak int64) {
	var done atomic.Bool
	var sampler sync.WaitGroup

	sampler.Go(func() {
		for !done.Load() {
			time.Sleep(100 * time.Millisecond)
			peak = max(peak, memoryOfDescendants())
		}
	})
	defer sampler.Wait()
	defer done.Store(true)

	work()

	return
}

// memoryOfDescendants adds up proportional set sizes, in which the pages that a fork shares count once.
func memoryOfDescendants() (bytes int64) {
	for _, pid := range descendants(os.Getpid()) {
		rollup, _ := os.ReadFile(fmt.Sprintf("/proc/%d/smaps_rollup", pid)) // it may have ended
		_, value, _ := strings.Cut(string(rollup), "\nPss:")

		var kibibytes int64
		_, _ = fmt.Sscan(value, &kibibytes)
		bytes += kibibytes << 10
	}

	return bytes
}
