package backup

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/redis/go-redis/v9"

	"herald/internal/notify"
	"herald/internal/recipients"
	"herald/internal/redis/redisx"
)

// mutes imports and exports the resources that users have muted. It uses generic entry records, but validates them as
// the HTTP API does.
type mutes struct{ entries }

func (m mutes) kind() kind {
	k := m.entries.kind()
	k.noun = "mute"
	k.parse = m.parse
	k.store = m.store

	return k
}

func (m mutes) parse(l *line) any {
	r := m.entries.parse(l).(entry)
	if l.err != nil {
		return r
	}

	at, err := strconv.ParseInt(r.Value, 10, 64)
	if err != nil || at < 0 || at > maxUnixMillis {
		l.err = errors.New("value must be the time of the mute, as Unix milliseconds in a string")
	} else {
		_, l.err = mutedResource(r)
	}

	return r
}

func mutedResource(r entry) (notify.Thing, error) {
	workspace, about, ok := strings.Cut(r.Field, "\t")
	if !ok {
		return notify.Thing{}, errors.New(`field must be a workspace, which may be empty, a tab and a resource's name, such as "acme\tissue:17"`)
	}

	return notify.ParseThing(about, []string{workspace})
}

func (m mutes) store(ctx context.Context, records []any) error {
	added := map[string]map[notify.Thing]bool{} // the resources that each user's records mute
	var userIDs, keys []string
	for _, record := range records {
		r := record.(entry)
		if added[r.UserID] == nil {
			added[r.UserID] = map[notify.Thing]bool{}
			userIDs = append(userIDs, r.UserID)
			keys = append(keys, m.family.Of(m.o.Keys, r.UserID))
		}

		resource, _ := mutedResource(r) // cannot fail, because parse has checked it
		added[r.UserID][resource] = true
	}

	within, cancel := context.WithTimeout(ctx, m.o.Budget)
	defer cancel()

	counts := make([]*redis.IntCmd, len(keys))
	redisx.PipelineEach(within, m.rdb, keys, func(p redisx.Pipeline, i int) { counts[i] = p.ZCard(within, keys[i]) })

	for i, userID := range userIDs {
		if err := counts[i].Err(); err != nil {
			return redisx.Unavailable("count mutes", err)
		}
		if err := m.checkLimit(ctx, userID, int(counts[i].Val()), added[userID]); err != nil {
			return err
		}
	}

	return m.entries.store(ctx, records)
}

// checkLimit fails if the added mutes would take a user beyond recipients.MaxMutes. has is the number of mutes that the
// user already has.
func (m mutes) checkLimit(ctx context.Context, userID string, has int, added map[notify.Thing]bool) error {
	if has+len(added) <= recipients.MaxMutes {
		return nil
	}

	store := recipients.NewStore(m.rdb, m.o.Keys, m.o.Budget)
	present, err := store.MutesAmong(ctx, userID, slices.Collect(maps.Keys(added)))
	if err != nil {
		return err
	}

	if has+len(added)-len(present) > recipients.MaxMutes {
		return fmt.Errorf("user %q would have more than %d mutes, which is the limit: end some, or remove them from the file", userID, recipients.MaxMutes)
	}

	return nil
}
