package broadcast

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"

	"herald/hub"
	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// Limit: An ephemeral broadcast can be dropped. A node drops it if Redis is unavailable, or if 4,096 others or 16
// MiB are queued there. The log and herald_broadcasts_dropped_total show it. Use a stored broadcast for anything
// that must arrive.

// An ephemeral broadcast is one PUBLISH. Each node then finds the members among its own users, from whichever
// side is smaller, so offline members of a large topic cost nothing.

// Limits on the ephemeral broadcasts that wait at a node. Further ones are dropped.
const (
	maxHeard      = 4096
	maxHeardBytes = 16 << 20
)

var (
	errEphemeral = errors.New("not an ephemeral broadcast")
	errQueued    = errors.New("too many are queued on this node")
)

func (b *Broadcasts) queueEphemeral(payload string) {
	if b.heardBytes.Add(int64(len(payload))) <= maxHeardBytes {
		select {
		case b.heard <- strings.Clone(payload): // the subscription reuses its memory
			return
		default:
		}
	}
	b.heardBytes.Add(-int64(len(payload)))
	b.drop(context.Background(), errQueued)
}

func (b *Broadcasts) drop(ctx context.Context, why error) {
	b.counts.dropped.Add(1)
	b.warn(ctx, "an ephemeral broadcast was not delivered", why)
}

// serveEphemeral delivers ephemeral broadcasts in their order until ctx ends.
func (b *Broadcasts) serveEphemeral(ctx context.Context) {
	cork := b.hub.NewCork()
	for {
		select {
		case <-ctx.Done():
			return
		case payload := <-b.heard:
			b.heardBytes.Add(-int64(len(payload)))
			if err := b.deliverEphemeral(ctx, cork, payload); err != nil {
				b.drop(ctx, err)
			}
		}
	}
}

// deliverEphemeral sends what announce in queue.lua has published to the members on this node.
func (b *Broadcasts) deliverEphemeral(ctx context.Context, cork *hub.Cork, payload string) error {
	if _, users := b.hub.Count(); users == 0 {
		return nil
	}
	head, packed, _ := strings.Cut(payload, "\n")
	parts := strings.SplitN(head, " ", 3)
	if len(parts) != 3 || !ValidID(parts[0]) {
		return errEphemeral
	}
	r := &record{id: parts[0]}
	r.at, _ = strconv.ParseInt(parts[1], 10, 64)
	if err := r.unpack(parts[2], packed); err != nil {
		return err
	}
	users, err := b.connectedMembers(ctx, &r.audience)
	if err != nil {
		return err
	}
	frame := notify.Frame{Event: "notification", JSON: string(notify.AppendEphemeral(nil, &r.draft, r.at))}
	quiet := frame // for users in a pause or in quiet hours
	quiet.JSON = strings.Replace(frame.JSON, fmt.Sprint(r.at, ","), fmt.Sprint(r.at, ",", notify.QuietField), 1)

	drafts := make([]notify.Draft, 0, min(len(users), pageSize))
	for some := range slices.Chunk(slices.DeleteFunc(users, r.audience.Excludes), pageSize) {
		drafts = drafts[:len(some)]
		for i, user := range some {
			drafts[i] = r.draft
			drafts[i].UserID = user
		}
		if err := b.publisher.Mark(ctx, drafts); err != nil {
			return err
		}
		for i := range drafts {
			switch d := &drafts[i]; {
			case d.Skip != 0:
				continue
			case d.Quiet:
				cork.Deliver(d.UserID, quiet)
			default:
				cork.Deliver(d.UserID, frame)
			}
			b.broker.CountPublished()
		}
		cork.Uncork()
	}
	return nil
}

// smallTopic is the size up to which a topic is read whole in the first round trip.
const smallTopic = 128

// connectedMembers returns this node's users who are in an audience, each once.
func (b *Broadcasts) connectedMembers(ctx context.Context, to *notify.Audience) (users []string, err error) {
	if to.Everyone {
		return slices.Collect(b.hub.UserIDs), nil
	}
	_, connected := b.hub.Count()
	m := memberReader{b: b, keys: b.memberKeys(to.Topics)}
	for most, more := smallTopic, true; more; most = pageSize {
		var page []string
		if page, more, err = m.next(ctx, most); err != nil {
			return nil, err
		}
		if more && m.all > int64(connected*len(to.Topics)) {
			return b.membersAmong(ctx, slices.Collect(b.hub.UserIDs), to.Topics)
		}
		users = append(users, slices.DeleteFunc(page, func(user string) bool { return b.hub.Connections(user) == 0 })...)
	}
	return users, nil
}

// membersAmong returns those of users who are members of one of the topics.
func (b *Broadcasts) membersAmong(ctx context.Context, users, topics []string) ([]string, error) {
	return b.usersIn(ctx, users, b.memberKeys(topics))
}

// usersIn returns those of users who are in one of some zsets.
func (b *Broadcasts) usersIn(ctx context.Context, users, keys []string) (members []string, _ error) {
	cmds := make([]*redis.Cmd, len(keys))
	for some := range slices.Chunk(users, max(smallTopic, pageSize/len(keys))) {
		within, cancel := b.budget(ctx)
		redisx.PipelineEach(within, b.rdb, keys, func(p redisx.Pipeline, i int) {
			args := append(make([]any, 0, 2+len(some)), "zmscore", keys[i])
			for n := range some {
				args = append(args, &some[n])
			}
			cmds[i] = p.Do(within, args...) // go-redis's own method reads a missing member as score 0
		})
		cancel()
		found := make([]bool, len(some))
		for _, cmd := range cmds {
			scores, err := cmd.Slice()
			if err != nil {
				return nil, redisx.Unavailable("find members", err)
			}
			for n, score := range scores {
				found[n] = found[n] || score != nil
			}
		}
		for n, user := range some {
			if found[n] {
				members = append(members, user)
			}
		}
	}
	return members, nil
}
