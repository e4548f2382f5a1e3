package main

import (
	"context"
	"fmt"
	"os"
	"strings"

	"github.com/redis/go-redis/v9"

	"herald/internal/app"
	"herald/internal/app/commands"
)

// copyCommand is `gateway copy`.
type copyCommand struct{}

// Help implements kong.HelpProvider.
func (copyCommand) Help() string {
	return `Use this command when you move from a single Redis server to a Cluster. Stop all gateways first, then run it with the settings that they will use for the Cluster. Give the old server's settings with OLD_ in front of their names, such as OLD_REDIS_URL, OLD_REDIS_PASSWORD and OLD_HERALD_REDIS_CA.

The command copies every key in the old database that begins with HERALD_KEY_PREFIX, along with its expiry time. It only reads from the old server. The Cluster must not have any keys with that prefix yet, and must run the same product as the old server, in the same or a later version.

No gateway can start on the Cluster until the command has verified the copy. If the command fails or is interrupted, run it again. It replaces whatever the earlier attempt wrote.`
}

func (copyCommand) run(cfg *app.Config) int {
	redis.SetLogger(redisLog{newLog(cfg)})

	var settings []string
	for _, variable := range os.Environ() {
		if strings.HasPrefix(variable, "OLD_REDIS_") || strings.HasPrefix(variable, "OLD_HERALD_REDIS_") {
			settings = append(settings, strings.TrimPrefix(variable, "OLD_"))
		}
	}

	old, err := app.Parse(nil, settings)
	if err != nil {
		return complain(fmt.Errorf("copy: among the variables that begin with OLD_: %w", err), 2)
	}

	text, err := commands.Copy(context.Background(), old, cfg)
	if err != nil {
		return complain(fmt.Errorf("copy: %w", err), 1)
	}

	fmt.Println(text)

	return 0
}
