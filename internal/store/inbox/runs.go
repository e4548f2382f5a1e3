package inbox

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"
)

// Redis packs a zset while it has at most 128 members of at most 64 bytes. Otherwise each member takes about 100 bytes
// more. The record of a sent e-mail fits only without its host and status, which rarely change. So consecutive records
// of a receiver share them in one member of Keys.Changes, their run. What is left is still a record that release 0.6.0
// reads as sent, so it sends nothing again after a rollback.

// sortRun is the sort of runs. A member is 'd', the first id, the receiver, a space, the status, a space and the host.
// The score has the last id. A record belongs to its receiver's first run that does not end before it.
const sortRun = 25

// mayBeInRun excludes browsers and phones, whose ids make a record too long anyway.
func (d Delivery) mayBeInRun() bool { return d.Outcome == DeliverySent && d.Subscription == "" }

// compactFields returns the optional end of a line for reached.lua.
func (d Delivery) compactFields() string {
	if !d.Compact || !d.mayBeInRun() || (d.Host == "" && d.Status == 0) {
		return ""
	}

	short := d
	short.Host, short.Status = "", 0

	return fmt.Sprintf("\t%s\t%d %s", short.record(), d.Status, d.Host)
}

// complete adds what a record has left to its run. runs are those that do not end before it, oldest first.
func (d *Delivery) complete(runs []string) {
	if !d.mayBeInRun() || d.Host != "" || d.Status != 0 {
		return
	}

	for _, run := range runs {
		run = strings.TrimLeft(strings.TrimPrefix(run, "d"), "0123456789")
		if shared, ok := strings.CutPrefix(run, d.receiver()+" "); ok {
			status, host, _ := strings.Cut(shared, " ")
			d.Status, _ = strconv.Atoi(status) // compactFields has written it
			d.Host = host

			return
		}
	}
}

// CountDeliveries asks how many deliveries are recorded for a user's notifications. changes is Keys.Changes.
func CountDeliveries(ctx context.Context, p redis.Cmdable, changes string) *redis.IntCmd {
	all := scores(sortReached, 0, 1<<sortBits-1)

	return p.ZCount(ctx, changes, all.Min, all.Max)
}

// CountHeldEvents asks how many earlier events a user's groups hold. changes is Keys.Changes.
func CountHeldEvents(ctx context.Context, p redis.Cmdable, changes string) *redis.IntCmd {
	all := scores(sortEarlier, 0, 1<<sortBits-1)

	return p.ZCount(ctx, changes, all.Min, all.Max)
}
