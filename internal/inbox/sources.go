package inbox

import (
	"context"
	"fmt"
	"strconv"
	"strings"

	"herald/internal/redis/redisx"
)

const (
	// sourcesField is the field of a user's state that has the unread counts by source. sources.lua describes it.
	sourcesField = "sources1"

	// maxSourcesBytes limits that field, which every change of the inbox reads. It is enough for about 500 sources.
	maxSourcesBytes = 16 << 10
)

// countSources returns the numbers of the user's unread notifications by their labels, which may lack About.
func (b *Boxes) countSources(ctx context.Context, userID string) (map[labels]int, error) {
	reply, err := b.view(ctx, b.scripts.counts, &operation{b: b, userID: userID})
	if err != nil {
		b.node.Failed(err)
		return nil, redisx.Unavailable("read history", err)
	}

	if len(reply) == 1 {
		unread, ok := parseSources(reply[0])
		if ok {
			return unread, nil
		}
	}

	return b.recountSources(ctx, userID)
}

// recountSources counts from the index, and stores the result for the next reader.
func (b *Boxes) recountSources(ctx context.Context, userID string) (map[labels]int, error) {
	unread, state, err := b.recount(ctx, userID)
	if state == nil {
		return unread, err
	}

	lines := formatSources(unread)
	if len(lines) > maxSourcesBytes {
		return unread, nil
	}

	ctx, cancel := b.budget(ctx)
	defer cancel()

	// If Redis rejects the write, the next reader counts again.
	op := &operation{b: b, userID: userID, since: state.Changed, upTo: state.Last, encoded: lines}
	_ = redisx.Run(ctx, b.rdb, b.scripts.storeSources, nil, op).Err()

	return unread, nil
}

func formatSources(unread map[labels]int) string {
	bySource := map[labels]int{}
	for l, n := range unread {
		l.About = ""
		bySource[l] += n
	}

	var lines strings.Builder
	for l, n := range bySource {
		fmt.Fprintf(&lines, "%s\t%s\t%d\n", l.Workspace, l.Kind, n)
	}

	return lines.String()
}

func parseSources(lines string) (unread map[labels]int, ok bool) {
	unread = map[labels]int{}

	for line := range strings.Lines(lines) {
		fields := strings.Split(strings.TrimSuffix(line, "\n"), "\t")
		if len(fields) != 3 {
			return nil, false
		}

		n, err := strconv.Atoi(fields[2])
		if err != nil {
			return nil, false
		}

		unread[labels{Workspace: fields[0], Kind: fields[1]}] = n
	}

	return unread, true
}
