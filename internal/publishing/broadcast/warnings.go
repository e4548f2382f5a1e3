package broadcast

import (
	"context"
	"fmt"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// longAnnouncement is the lifetime above which an announcement without a ttl gets a warning.
const longAnnouncement = 30 * 24 * time.Hour

// Warnings returns what the publisher of a broadcast should know. Call it before Accept, because the job
// takes memory. What Redis does not tell is left out.
func (b *Broadcasts) Warnings(ctx context.Context, d *notify.Draft, to *notify.Audience) []string {
	if !to.Everyone {
		return b.topicWarnings(ctx, d, to)
	}

	lifetime := b.lifetime(d)
	if d.Ephemeral || d.TTL > 0 || lifetime <= longAnnouncement {
		return nil
	}

	return []string{fmt.Sprintf("this announcement lasts for the retention of %.0f days, and every new user gets it as unread until then: set a ttl", lifetime.Hours()/24)}
}

func (b *Broadcasts) topicWarnings(ctx context.Context, d *notify.Draft, to *notify.Audience) (warnings []string) {
	ctx, cancel := context.WithTimeout(ctx, b.o.Budget/2) // Accept needs its whole budget
	defer cancel()
	keys, sizes := make([]string, len(to.Topics)), make([]*redis.IntCmd, len(to.Topics))
	for i, topic := range to.Topics {
		keys[i] = b.topics.Members(topic)
	}
	redisx.PipelineEach(ctx, b.rdb, keys, func(p redisx.Pipeline, i int) { sizes[i] = p.ZCard(ctx, keys[i]) })
	var empty []string
	var largest int64
	for i, size := range sizes {
		largest = max(largest, size.Val())
		if size.Err() == nil && size.Val() == 0 {
			empty = append(empty, to.Topics[i])
		}
	}
	if len(empty) == 1 {
		warnings = append(warnings, fmt.Sprintf("the topic %q has no members", empty[0]))
	} else if len(empty) > 1 {
		warnings = append(warnings, fmt.Sprintf("the topics %q have no members", empty))
	}
	if bytes := memoryFor(largest-int64(len(to.Except)), len(d.Message)); !d.Ephemeral && bytes > stepWeight {
		if !b.readRoom(ctx, nil).fits(bytes) {
			warnings = append(warnings, fmt.Sprintf("the copies need %.1f MiB, for which Redis has no room: this job and later ones for its topics wait until there is, or until it is recalled", float64(bytes)/(1<<20)))
		}
	}
	return warnings
}
