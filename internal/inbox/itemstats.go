package inbox

import (
	"cmp"
	"context"
	"encoding/json"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
)

// ItemStats describes one inbox item or email-only notification, for computing the statistics of each notification kind.
type ItemStats struct {
	ID              notify.ID
	Kind, Workspace string
	Age             time.Duration   // by Redis's clock
	EmailOnly       bool            // it is in no inbox, and so is never read
	Read            bool            // marked as read, or before the read position
	Replaces        bool            // the item shows a group of several events, and has replaced their earlier items
	Outcome         DeliveryOutcome // the delivery outcome on the requested channel; "" if there is none
}

// ReadItemStats returns the statistics of a log's newest items, newest first. It writes nothing, and none of its
// commands blocks Redis for long. The arguments entries and bytes limit how much of the log it reads, and the result
// more is true if it stopped at one of those limits. ItemStats has room for only one Outcome, so the channel must
// deliver to a single receiver for each user, as email does.
func (b *Boxes) ReadItemStats(ctx context.Context, userID, channel string, entries, bytes int) (items []ItemStats, more bool, _ error) {
	s := snapshot{b: b, userID: userID, noBells: true}

	for from := notify.MaxID; ; {
		page, err := s.page(ctx, cursor{from: from, backward: true}, min(entries+1, tripEntries), listBytes)
		if err != nil || len(page.Entries) == 0 {
			return items, false, err
		}
		oldest := page.Entries[len(page.Entries)-1].ID

		outcomes, err := b.outcomesBetween(ctx, userID, channel, oldest, page.Entries[0].ID)
		if err != nil {
			return nil, false, err
		}

		for _, item := range page.Items(s.Read) {
			if entries <= 0 || bytes <= 0 {
				return items, true, nil
			}
			entries--
			bytes -= len(item.JSON)

			if item.JSON != "" {
				items = append(items, itemStatsOf(item, outcomes[item.ID], s.now))
			}
		}

		if !page.Full {
			return items, false, nil
		}
		from = oldest - 1
	}
}

func itemStatsOf(item Item, outcome DeliveryOutcome, now int64) ItemStats {
	var fields struct {
		Kind, Workspace string
		TS              int64
		Group           *struct{ Count int }
	}
	head, _, _ := strings.Cut(item.JSON, `,"message":`)
	_ = json.Unmarshal([]byte(head+"}"), &fields) // an entry that is not our JSON simply has no labels

	published := cmp.Or(fields.TS, int64(item.ID))
	emailOnly := notify.NoBell(item.JSON)

	return ItemStats{
		ID: item.ID, Kind: fields.Kind, Workspace: fields.Workspace, Outcome: outcome,
		EmailOnly: emailOnly,
		Read:      item.Read && !emailOnly,
		Age:       time.Duration(max(0, now-published)) * time.Millisecond,
		Replaces:  fields.Group != nil && fields.Group.Count > 1,
	}
}

// RemovedUpTo returns the newest ID that was removed from a user's log to make room, or 0. The recall of an email-only
// notification leaves the same trace.
func (b *Boxes) RemovedUpTo(ctx context.Context, userID string) (notify.ID, error) {
	dropped, why, err := b.DroppedUpTo(ctx, userID)
	if err != nil {
		return 0, err
	}
	if why != Trimmed && why != Evicted {
		dropped = 0
	}

	unlisted := redis.NewSliceCmd(ctx, "hmget", b.keys.State(userID), "unlisted")
	_, err = b.read(ctx, userID, &trip{cmds: []redis.Cmder{unlisted}})
	if err != nil || len(unlisted.Val()) == 0 {
		return 0, err
	}

	return max(dropped, idIn(unlisted.Val()[0])), nil
}

// outcomesBetween returns the outcome on a channel for each notification in a range of IDs.
func (b *Boxes) outcomesBetween(ctx context.Context, userID, channel string, from, upTo notify.ID) (map[notify.ID]DeliveryOutcome, error) {
	members, err := b.changesIn(ctx, userID, scores(sortReached, from, upTo))
	if err != nil {
		return nil, err
	}

	outcomes := map[notify.ID]DeliveryOutcome{}
	for _, member := range members {
		if d, ok := parseDelivery(member); ok && d.Via() == channel {
			id, _, _ := strings.Cut(member[1:], " ")
			outcomes[idIn(id)] = d.Outcome
		}
	}

	return outcomes, nil
}
