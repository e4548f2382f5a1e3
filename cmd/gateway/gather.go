package main

import (
	"context"
	"fmt"

	"github.com/redis/go-redis/v9"

	"herald/internal/app"
	"herald/internal/app/commands"
)

// gatherCommand is `gateway gather`.
type gatherCommand struct{}

// Help implements kong.HelpProvider.
func (gatherCommand) Help() string {
	return `On a Redis Cluster, finished broadcasts are spread over the shards. Older releases do not look for them there, so run this before a rollback if the changelog says so.

The shard needs room for them, about 2 KB each. The nodes may run meanwhile. They spread the broadcasts again after 24 hours.

Run it with the gateway's settings, which "gateway serve --help" lists.`
}

func (gatherCommand) run(cfg *app.Config) int {
	redis.SetLogger(redisLog{newLog(cfg)})

	text, err := commands.Gather(context.Background(), cfg)
	if err != nil {
		return complain(fmt.Errorf("gather: %w", err), exitCode(err))
	}

	fmt.Println(text)

	return 0
}
