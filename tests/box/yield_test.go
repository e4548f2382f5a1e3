package box

import (
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/proctest"
	"herald/internal/testing/redistest"
)

// crowd is a data directory with the retention auto, whose users are copies of u0.
type crowd struct {
	t     *testing.T
	dir   string
	env   []string
	g     *gatewaytest.Gateway
	rdb   *redis.Client
	users int
}

// newCrowd starts a gateway. u0 has a contact and 100 notifications, a quarter each on four days.
func newCrowd(t *testing.T, conf string) *crowd {
	dir, err := os.MkdirTemp("", "herald") // t.TempDir may be too long for a socket
	check(t, err)
	t.Cleanup(func() { _ = os.RemoveAll(dir) })
	check(t, os.WriteFile(filepath.Join(dir, "redis.conf"), []byte(conf), 0o600))

	var rows strings.Builder
	for i := range 100 {
		sentAt := time.Now().AddDate(0, 0, i/25*20-61).UnixMilli() + int64(i)
		_, message, _ := strings.Cut(measuredNotification(int64(i)), `"message":`)
		fmt.Fprintf(&rows, `{"type":"notification","userId":"u0","sentAt":%d,"read":%t,"message":%s`+"\n", sentAt, i%4 != 0, message)
	}

	c := &crowd{t: t, dir: dir, env: settings(t, dir, "redis-server"), users: 1}
	command(t, c.env, 0, "Imported 100 notifications", "import", writeTemp(t, rows.String()))

	c.g = gatewaytest.Start(t, c.env...)
	backend(t, c.g, "PUT", "/users/u0/contact", `{"email":"user@example.com"}`)

	c.rdb = redis.NewClient(&redis.Options{Network: "unix", Addr: filepath.Join(dir, "herald-redis/redis.sock"), ReadTimeout: time.Minute})
	t.Cleanup(func() { _ = c.rdb.Close() })

	return c
}

// growTo adds users until Redis uses that many bytes.
func (c *crowd) growTo(bytes int64) {
	keys, err := c.rdb.Keys(c.t.Context(), "user:{u0}:*").Result()
	check(c.t, err)

	for c.info("used_memory") < bytes {
		pipe := c.rdb.Pipeline()
		for range 20 {
			for _, key := range keys {
				pipe.Copy(c.t.Context(), key, strings.Replace(key, "u0", fmt.Sprint("u", c.users), 1), 0, false)
			}
			c.users++
		}

		_, err := pipe.Exec(c.t.Context())
		check(c.t, err)
	}
}

// info returns a number of Redis's INFO.
func (c *crowd) info(name string) (n int64) {
	text, err := c.rdb.Info(c.t.Context(), "memory", "persistence").Result()
	check(c.t, err)

	_, value, _ := strings.Cut(text, "\n"+name+":")
	_, err = fmt.Sscan(value, &n)
	check(c.t, err)

	return n
}

// signalFork sends a signal to the process that is writing a snapshot.
func (c *crowd) signalFork(signal syscall.Signal) {
	forks := descendants(child(c.t, c.g))
	if len(forks) != 1 {
		c.t.Fatalf("Redis has the children %v", forks)
	}

	check(c.t, syscall.Kill(forks[0], signal))
}

// descendants returns the running processes below one, each after its parent.
func descendants(root int) []int {
	children := map[int][]int{}
	processes, _ := filepath.Glob("/proc/[0-9]*")

	for _, path := range processes {
		pid, _ := strconv.Atoi(filepath.Base(path))
		if state, parent := proctest.Status(pid); state != "Z" {
			children[parent] = append(children[parent], pid)
		}
	}

	found := children[root]
	for i := 0; i < len(found); i++ {
		found = append(found, children[found[i]]...)
	}

	return found
}

func TestTrimmingBesideASnapshotFreesOnlyWhatWritesNeed(t *testing.T) {
	c := newCrowd(t, "rdb-key-save-delay 900000") // a snapshot takes many minutes
	c.growTo(24 << 20)
	check(t, c.rdb.BgSave(t.Context()).Err())

	limit := int64(redistest.Fill(t, c.rdb, 103))

	await.True(t, "trimming waits", func() bool { return strings.Contains(c.g.Log(), "bulk work waits") })
	await.True(t, "a publish succeeds", func() bool { return publish(c.g, 0) != 0 })

	if used := c.info("used_memory"); used < limit*88/100 {
		t.Fatalf("%d of %d bytes are in use beside the snapshot", used, limit)
	}

	c.signalFork(syscall.SIGUSR1) // as Redis itself cancels one
	await.True(t, "trimming ends", func() bool { return strings.Contains(c.g.Log(), "kept_days") })

	if used := c.info("used_memory"); used > limit*88/100 {
		t.Errorf("%d of %d bytes are in use after the snapshot", used, limit)
	}
}
