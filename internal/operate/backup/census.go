package backup

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/delivery/sendcontrol"
	"herald/internal/live"
	"herald/internal/membership"
	"herald/internal/redis/redisx"
)

// Census says what a server holds, in all its databases. The counts are approximate while a gateway writes.
type Census struct {
	Keys      int64
	Keyspaces map[redisx.Keyspace]Counts // where gateways have stored something

	databases []int // those with more than housekeeping, in ascending order
	familiar  bool  // some key can only be a gateway's
}

func connect(socket string, db int) *redis.Client {
	return redis.NewClient(&redis.Options{
		Network:         "unix",
		Addr:            socket,
		DB:              db,
		Protocol:        2,
		DisableIdentity: true,
		ReadTimeout:     time.Minute,
		MaxRetries:      -1, // a second SWAPDB would undo the first
	})
}

// TakeCensus scans the server of a data directory, which listens on a Unix socket.
func TakeCensus(ctx context.Context, socket string, progress func(Progress)) (*Census, error) {
	client := connect(socket, 0)
	defer func() { _ = client.Close() }()

	info, err := client.Info(ctx, "keyspace").Result()
	if err != nil {
		return nil, fmt.Errorf("list the databases: %w", err)
	}

	c := &Census{Keyspaces: map[redisx.Keyspace]Counts{}}
	for line := range strings.Lines(info) {
		var db int
		var keys int64
		if _, err := fmt.Sscanf(line, "db%d:keys=%d", &db, &keys); err != nil {
			continue // the heading
		}

		total := c.Keys + keys
		report := func() { progress(Progress{Phase: "counting", Done: c.Keys, Total: total}) }
		if err := c.scan(ctx, socket, db, report); err != nil {
			return nil, fmt.Errorf("count the records in database %d: %w", db, err)
		}
	}

	return c, nil
}

func (c *Census) scan(ctx context.Context, socket string, db int, report func()) error {
	client := connect(socket, db)
	defer func() { _ = client.Close() }()

	var cursor uint64
	for {
		keys, next, err := client.Scan(ctx, cursor, "", batch).Result()
		if err != nil {
			return err
		}

		c.Keys += int64(len(keys))
		c.familiar = c.familiar || slices.ContainsFunc(keys, isOnlyOurs)
		if !slices.Contains(c.databases, db) && slices.ContainsFunc(keys, isData) {
			c.databases = append(c.databases, db)
		}
		if err := c.count(ctx, client, keys); err != nil {
			return err
		}
		report()

		if next == 0 {
			return nil
		}
		cursor = next
	}
}

func (c *Census) count(ctx context.Context, client *redis.Client, keys []string) error {
	type query struct {
		counter
		prefix string
		length *redis.Cmd
	}

	var queries []query
	db := client.Options().DB
	pipe := client.Pipeline()
	for _, key := range keys {
		prefix, counter := classify(key)
		if counter.command != "" {
			queries = append(queries, query{counter, prefix, pipe.Do(ctx, counter.command, key)})
		} else if counter.category != "" {
			c.add(redisx.Keyspace{DB: db, Prefix: prefix}, counter.category, counter.base)
		}
	}
	_, _ = pipe.Exec(ctx) // each command has its error

	for _, q := range queries {
		length, err := q.length.Int64()
		if redis.HasErrorPrefix(err, "WRONGTYPE") {
			continue // another program's key
		}
		if err != nil {
			return err
		}
		c.add(redisx.Keyspace{DB: db, Prefix: q.prefix}, q.category, q.base+length)
	}

	return nil
}

func (c *Census) add(keys redisx.Keyspace, category string, n int64) {
	if c.Keyspaces[keys] == nil {
		c.Keyspaces[keys] = Counts{}
	}
	c.Keyspaces[keys][category] += n
}

// Empty reports whether the server has only what a gateway writes by itself.
func (c *Census) Empty() bool { return len(c.databases) == 0 }

// Foreign reports whether all keys are another program's.
func (c *Census) Foreign() bool { return !c.familiar && len(c.Keyspaces) == 0 }

// Counts returns the sum over all key prefixes in a database.
func (c *Census) Counts(db int) Counts {
	sum := Counts{}
	for keys, counts := range c.Keyspaces {
		if keys.DB != db {
			continue
		}
		for category, n := range counts {
			sum[category] += n
		}
	}

	return sum
}

// KeyspaceFor returns the keyspace that a gateway with this key prefix should use: one with that prefix if
// possible, in the lowest database. The census must not be empty.
func (c *Census) KeyspaceFor(prefix string) redisx.Keyspace {
	all := slices.SortedFunc(maps.Keys(c.Keyspaces), func(a, b redisx.Keyspace) int {
		return cmp.Or(cmp.Compare(a.DB, b.DB), cmp.Compare(a.Prefix, b.Prefix))
	})
	if len(all) == 0 {
		return redisx.Keyspace{DB: c.databases[0], Prefix: prefix}
	}

	for _, keys := range all {
		if keys.Prefix == prefix {
			return keys
		}
	}

	return all[0]
}

// Adopt prepares a keyspace of a loaded backup for a gateway with --data: it moves the keys to database 0, records that
// the backup's nodes have stopped, removes its live data, and pauses sending if asked to. It returns the backup's mark for
// Examine. No gateway may be using the server.
func (c *Census) Adopt(ctx context.Context, socket string, keys redisx.Keyspace, pause bool) (mark string, _ error) {
	client := connect(socket, 0)
	defer func() { _ = client.Close() }()

	if keys.DB != 0 {
		if err := client.Do(ctx, "SWAPDB", 0, keys.DB).Err(); err != nil {
			return "", fmt.Errorf("move database %d to database 0: %w", keys.DB, err)
		}
	}

	if err := membership.MarkAllStopped(ctx, client, redisx.Keyspace{Prefix: keys.Prefix}); err != nil {
		return "", fmt.Errorf("mark the backup's nodes as stopped: %w", err)
	}

	if err := live.RemoveAll(ctx, client); err != nil {
		return "", fmt.Errorf("remove the backup's live grants: %w", err)
	}

	// The gateway may have another key prefix than this command.
	for _, other := range append(slices.Collect(maps.Keys(c.Keyspaces)), keys) {
		if !pause || other.DB != keys.DB {
			continue
		}
		if err := sendcontrol.New(client, other, time.Minute, nil).PauseAfterRestore(ctx); err != nil {
			return "", err
		}
	}

	newest, err := newestMark(ctx, client, keys)
	if newest == noMark {
		return "", err
	}

	newest.Score = max(newest.Score, float64(time.Now().UnixMilli()))

	return newest.Member.(string), redisx.Insist(ctx, client, client.ZAdd(ctx, marksFamily.Key(keys), newest))
}
