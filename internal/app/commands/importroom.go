package commands

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/inbox"
	"herald/internal/membership"
	"herald/internal/operate/backup"
	"herald/internal/redis/box"
	"herald/internal/redis/janitor"
	"herald/internal/redis/redisinfo"
	"herald/internal/redis/redisx"
)

const (
	// gatewayBytes is roughly the memory that starting a gateway adds to Redis: its scripts, and the statistics of its
	// commands.
	gatewayBytes = 768 << 10
	// importHeadroomPercent is added to the maxmemory that we advise for an import, to leave room for the notifications
	// that are published afterwards.
	importHeadroomPercent = 10
)

// importRoom describes a Redis primary's memory before and after an import, in bytes.
type importRoom struct {
	backup.Growth
	data   int64 // the memory used before the import, without the buffers of clients and replicas
	limit  int64 // 0 if there is no limit, or the server does not report it
	evicts bool
}

func (r importRoom) after() int64 { return r.data + r.Bytes }

// needed returns the lowest maxmemory at which the retention "auto" would delete no notifications after the import.
func (r importRoom) needed() int64 { return (r.after() + gatewayBytes) * 100 / janitor.TrimPercent }

func (r importRoom) String() string {
	text := "Redis would then hold about " + redisinfo.Bytes(r.after())
	if r.limit > 0 {
		text += fmt.Sprintf(", which is %d%% of its maxmemory of %s", 100*r.after()/r.limit, redisinfo.Bytes(r.limit))
	}

	return text
}

func (b *Backup) roomFor(ctx context.Context, growth backup.Growth) (importRoom, error) {
	ctx, cancel := context.WithTimeout(ctx, backupBudget)
	defer cancel()

	info := redis.NewInfoCmd(ctx, "info", "memory")
	err := growth.Primary.Process(ctx, info)
	if _, rejected := errors.AsType[redis.Error](err); err != nil && !rejected { // a server may hide INFO
		return importRoom{}, redisx.Unavailable("read Redis's memory", err)
	}

	number := func(name string) int64 {
		n, _ := strconv.ParseInt(info.Item("Memory", name), 10, 64) // 0 if the field is missing
		return n
	}

	room := importRoom{
		Growth: growth,
		data:   number("used_memory") - number("mem_clients_normal") - number("mem_not_counted_for_evict"),
		limit:  number("maxmemory"),
		evicts: info.Item("Memory", "maxmemory_policy") != "noeviction",
	}
	// The gateway sets this maxmemory to block writes when the disk is nearly full. Ignore it here, because the
	// import's first write will report the problem.
	if room.limit == box.NoMemory {
		room.limit = 0
	}

	return room, nil
}

// admit implements backup.Options.Admit. It fails if the import would fill Redis so far that the retention "auto"
// deletes old notifications. For any other shortage of memory, it only warns.
func (b *Backup) admit(ctx context.Context, plan *backup.Plan) error {
	var worst importRoom // the fullest of the Redis primaries that lack memory
	var wouldTrim bool

	isAuto := b.policy.Auto || b.hasAutoNode(ctx)

	for _, growth := range plan.Growth {
		room, err := b.roomFor(ctx, growth)
		if err != nil {
			return err
		}

		trims := isAuto && !room.evicts && room.needed() > room.limit
		if room.limit == 0 || (!trims && room.after() <= room.limit) {
			continue
		}
		if room.after() > worst.after() {
			worst = room
		}

		if trims && !wouldTrim {
			wouldTrim, err = b.hasTrimmable(ctx, growth, plan.Now)
			if err != nil {
				return err
			}
		}
	}
	if worst.limit == 0 {
		return nil
	}

	advice := b.memoryAdvice(ctx, worst)
	if wouldTrim {
		return fmt.Errorf("the notifications do not fit: %v, and near %d%% the retention auto deletes the oldest for good; "+
			"import fewer rows, or %s", worst, janitor.TrimPercent, advice)
	}
	b.warn(fmt.Sprintf("memory is short: %v; %s", worst, advice))

	return nil
}

// hasAutoNode reports whether any gateway node runs with the retention "auto". Such a node deletes notifications when
// memory is short, even if the import itself runs with a fixed, longer retention.
func (b *Backup) hasAutoNode(ctx context.Context) bool {
	options := membership.Options{Keys: b.cfg.Keyspace(), Budget: backupBudget}
	nodes, _ := membership.New(b.rdb, "import", options).Registered(ctx) // the import itself reports a failure of Redis

	return slices.ContainsFunc(nodes, func(node membership.About) bool { return node.Auto })
}

// hasTrimmable reports whether, after the import, a Redis primary would hold notifications that are old enough for the
// retention "auto" to delete.
func (b *Backup) hasTrimmable(ctx context.Context, growth backup.Growth, now time.Time) (bool, error) {
	protected := now.Add(-janitor.MinKept)
	if growth.Oldest.Before(protected) {
		return true, nil
	}

	return b.hasNotifications(ctx, growth.Primary, strconv.FormatInt(protected.UnixMilli(), 10))
}

func (b *Backup) memoryAdvice(ctx context.Context, room importRoom) string {
	bytes := room.needed() * (100 + importHeadroomPercent) / 100

	server, err := redisinfo.Take(ctx, room.Primary, redisinfo.TakeOptions{Budget: backupBudget})
	if err != nil || server.Info == nil {
		return "raise maxmemory to " + redisinfo.Bytes(bytes)
	}

	return "if the machine has room, " + server.MemoryAdvice(bytes, b.cfg.RedisSettingsFile())
}

var errNotificationFound = errors.New("found a notification")

// hasNotifications reports whether any user's log (a Redis stream) holds a notification whose ID is at most upTo. upTo
// may be "+" to match any ID. If Redis forbids the scan, the result is true.
func (b *Backup) hasNotifications(ctx context.Context, rdb redisx.Commands, upTo string) (bool, error) {
	keys := inbox.Keys{Keyspace: b.cfg.Keyspace()}
	options := janitor.Options{Budget: backupBudget, Step: 1000, Pause: time.Microsecond}

	err := janitor.Scan(ctx, rdb, keys.Prefix+"*", options, func(names []string) error {
		ctx, cancel := context.WithTimeout(ctx, backupBudget)
		defer cancel()

		var replies []*redis.XMessageSliceCmd
		_, err := redisx.Pipelined(ctx, rdb, func(p redisx.Pipeline) error {
			for _, name := range names {
				if userID, _, ok := keys.CutUserKey(name); ok && name == keys.Log(userID) {
					replies = append(replies, p.XRangeN(ctx, name, "-", upTo, 1))
				}
			}
			return nil
		})

		for _, reply := range replies {
			if len(reply.Val()) > 0 {
				return errNotificationFound
			}
		}

		return err
	})
	if errors.Is(err, errNotificationFound) || redisx.Forbidden(err) {
		return true, nil
	}

	return false, err
}
