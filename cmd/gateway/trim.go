package main

import (
	"context"
	"fmt"

	"github.com/redis/go-redis/v9"

	"herald/internal/app"
	"herald/internal/app/commands"
)

// trimCommand is `gateway trim`.
type trimCommand struct {
	Yes bool `env:"-" help:"Delete the notifications now. You cannot undo this."`
}

// Help implements kong.HelpProvider.
func (trimCommand) Help() string {
	return `Herald sometimes holds back from deleting notification history. This command tells you what would be deleted and why, and deletes it if you add --yes. There are two cases.

When you lower HERALD_LOG_RETENTION or HERALD_LOG_LENGTH, Herald deletes the extra history 24 hours after all nodes have the lower value. Restarting a node with the same value does not start the 24 hours again. To delete sooner, restart the nodes with the lower value, then run this command. If no node is running, the command uses its own settings or, if you give it none, those of the last node that ran.

When memory is short, HERALD_LOG_RETENTION=auto deletes nothing if that would not make enough room, or if Redis's maxmemory was lowered. With --yes, this command deletes the oldest history anyway, but never the last 7 days.

The command also deletes the email bodies that no email needs any more, such as those of discarded emails. Running nodes do that by themselves, but this command returns only when they are gone.

` + backupHelp
}

func (c trimCommand) run(cfg *app.Config) int {
	redis.SetLogger(redisLog{newLog(cfg)})

	text, err := commands.Trim(context.Background(), cfg, c.Yes)
	if err != nil {
		return complain(fmt.Errorf("trim: %w", err), exitCode(err))
	}

	fmt.Println(text)

	return 0
}
