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
	return `Run it before you roll a Redis Cluster's nodes back to 0.8.0, which looks for finished broadcasts on one shard only. That shard needs room for them, about 2 KB each. The nodes may run meanwhile. They spread the broadcasts again after 24 hours, unless a node of 0.8.0 runs.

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
