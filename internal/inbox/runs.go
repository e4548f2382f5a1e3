package inbox

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// Redis stores a sorted set compactly while it has at most 128 members of at most 64 bytes. Otherwise each member takes
// about 100 bytes more. The delivery record of a sent email fits into 64 bytes only without the mail server's host and
// status, which rarely change. So those two values are stored once for consecutive records with the same receiver, in
// an extra member of Keys.Changes that is called a run. Release 0.6.0 knows nothing of runs, but still reads a
// shortened record as sent, so a rollback does not cause duplicate emails.

// sortRun identifies the range of scores in Keys.Changes that holds runs. A run stores the mail server's host and
// status once for consecutive delivery records. Its member is 'd', the ID of its first notification, the receiver, a
// space, the status, a space and the host. Its score contains the ID of its last notification. A delivery record
// belongs to the first run that has the same receiver and does not end before the record's ID.
const sortRun = 25

// mayBeInRun reports whether a delivery record can be stored without its host and status. Push records for browsers and
// phones are never shortened, because their subscription IDs take them past 64 bytes anyway.
func (d Delivery) mayBeInRun() bool { return d.Outcome == DeliverySent && d.Subscription == "" }

// compactFields returns the optional last fields of an input line for reached.lua: the delivery record without its host
// and status, and then the status and host. It returns "" if the record is not to be shortened.
func (d Delivery) compactFields() string {
	if !d.Compact || !d.mayBeInRun() || (d.Host == "" && d.Status == 0) {
		return ""
	}

	short := d
	short.Host, short.Status = "", 0

	return fmt.Sprintf("\t%s\t%d %s", short.record(), d.Status, d.Host)
}

// complete restores the host and status of a delivery record that was stored without them. runs must hold the runs (see
// sortRun) that do not end before the record's ID, oldest first.
func (d *Delivery) complete(runs []string) {
	if !d.mayBeInRun() || d.Host != "" || d.Status != 0 {
		return
	}

	for _, run := range runs {
		run = strings.TrimLeft(strings.TrimPrefix(run, "d"), "0123456789")
		if shared, ok := strings.CutPrefix(run, d.receiver()+" "); ok {
			status, host, _ := strings.Cut(shared, " ")
			d.Status, _ = strconv.Atoi(status) // cannot fail, because compactFields wrote it
			d.Host = host

			return
		}
	}
}

// CountDeliveries queues a command that counts the delivery records of a user's notifications. changes is the user's
// Keys.Changes.
func CountDeliveries(ctx context.Context, p redisx.Commands, changes string) *redis.IntCmd {
	all := scores(sortReached, 0, 1<<sortBits-1)

	return p.ZCount(ctx, changes, all.Min, all.Max)
}

// CountHeldEvents queues a command that counts the events that a user's notification groups store, not counting the
// newest event of each group. changes is the user's Keys.Changes.
func CountHeldEvents(ctx context.Context, p redisx.Commands, changes string) *redis.IntCmd {
	all := scores(sortEarlier, 0, 1<<sortBits-1)

	return p.ZCount(ctx, changes, all.Min, all.Max)
}
