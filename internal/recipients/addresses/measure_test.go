package addresses_test

import (
	"flag"
	"fmt"
	"strconv"
	"testing"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/testing/await"
	"herald/internal/testing/redistest"
)

var measure = flag.Bool("measure", false, "measure the index with 20,000 and 200,000 contacts")

// TestCost prints figures: go test -v ./internal/recipients/addresses -run TestCost -measure. A tenth of the users share
// one address.
func TestCost(t *testing.T) {
	if !*measure {
		t.Skip("needs -measure")
	}

	for _, users := range []int{20_000, 200_000} {
		ctx := t.Context()
		n := newNode(t, redistest.StartAlone(t, "--slowlog-log-slower-than", "20", "--slowlog-max-len", "100000"))
		info := func(section, field string) int {
			number, _ := strconv.Atoi(n.rdb.InfoMap(ctx).Val()[section][field])
			return number
		}
		memory := func() int {
			n.rdb.SlowLogReset(ctx)
			return info("Memory", "used_memory") - info("Memory", "mem_clients_normal")
		}
		report := func(what string, work func()) {
			n.rdb.SlowLogReset(ctx)
			before := info("Stats", "total_commands_processed")
			began := time.Now()

			work()

			took := time.Since(began)
			commands := info("Stats", "total_commands_processed") - before - 1

			longest := redis.SlowLog{Args: []string{"none over 20µs"}}
			for _, entry := range n.rdb.SlowLogGet(ctx, -1).Val() {
				if entry.Duration > longest.Duration && entry.Args[0] != "info" {
					longest = entry
				}
			}
			t.Logf("%d users, %s: %d commands in %v; the longest: %s, %v", users, what, commands, took, longest.Args[0], longest.Duration)
		}
		scan := func() {
			n.rdb.Del(ctx, "addresses1:{0}:scan")
			defer n.run()()

			await.True(t, "a scan", func() bool { return n.rdb.HExists(ctx, "addresses1:{0}:scan", "scanned").Val() })
		}

		empty := memory()
		p := n.rdb.Pipeline()
		for i := range users {
			address := fmt.Sprintf("reader%d@example.com", i)
			if i%10 == 0 {
				address = "shared@example.com"
			}

			p.HSet(ctx, n.store.Keys.Contact(fmt.Sprint("user-", i)), "email", address, "locale", "en", "key", "ABCDEFGHIJKLMNOPQRSTUVWXYZ")
			if p.Len() == 1000 {
				_, err := p.Exec(ctx)
				n.must(err)
			}
		}
		contacts := memory()

		report("first scan", scan)
		t.Logf("%d users: a contact takes %d bytes, and its entry %d", users, (contacts-empty)/users, (memory()-contacts)/users)

		report("later scan", scan)
		report("search", func() { n.expect("reader1@example.com", true, "user-1") })
		report("search for the shared address", func() { n.search("shared@example.com") })
	}
}
