package redisx

import (
	"context"
	"fmt"
	"slices"
	"sync"

	"github.com/redis/go-redis/v9"
)

// variadic contains the hash and the text of each script that Variadic has marked.
var variadic sync.Map

// Variadic marks a script whose ARGV is a list of independent rows, and returns it. If several jobs in a Batch run the
// script on the same keys, the Batch runs it once with the rows of all jobs. Each job gets the reply of that combined
// run.
func (s *Script) Variadic() *Script {
	variadic.Store(s.SHA, true)
	variadic.Store(s.Text, true)

	return s
}

// variadicHead returns the arguments of a command that precede its ARGV, or nil if it does not run a variadic script.
func variadicHead(cmd redis.Cmder) []any {
	if cmd.Name() != "evalsha" && cmd.Name() != "eval" {
		return nil
	}

	args := cmd.Args()
	if _, ok := variadic.Load(args[1]); !ok {
		return nil
	}

	return args[:3+args[2].(int)]
}

// sendMerged sends commands in one round trip, merging the runs of variadic scripts. It leaves the replies and errors
// in the commands.
func sendMerged(ctx context.Context, server Commands, cmds []redis.Cmder) {
	if len(cmds) == 1 {
		_ = server.Process(ctx, cmds[0])
		return
	}

	var sent []redis.Cmder
	places := map[string]int{}     // the index in sent for each combination of script and keys
	merged := map[*redis.Cmd]int{} // the index in sent for each merged command
	for _, cmd := range cmds {
		head := variadicHead(cmd)
		if head == nil {
			sent = append(sent, cmd)
			continue
		}

		name := fmt.Sprintln(head...)
		place, ok := places[name]
		if !ok {
			place = len(sent)
			places[name] = place
			sent = append(sent, redis.NewCmd(ctx, slices.Clone(head)...))
		}

		rows := cmd.Args()[len(head):]
		sent[place] = redis.NewCmd(ctx, append(sent[place].Args(), rows...)...)
		merged[cmd.(*redis.Cmd)] = place
	}

	_, _ = Pipelined(ctx, server, func(p Pipeline) error { return p.BatchProcess(ctx, sent...) })

	for cmd, place := range merged {
		cmd.SetVal(sent[place].(*redis.Cmd).Val())
		cmd.SetErr(sent[place].Err())
	}
}
