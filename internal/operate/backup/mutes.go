package backup

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"

	"herald/internal/notify"
	"herald/internal/recipients"
	"herald/internal/redis/keyschema"
)

// mutes imports and exports the resources that users have muted. It uses generic entry records, but validates them as
// the HTTP API does.
type mutes struct{ entries }

func (m mutes) kind() kind {
	k := m.entries.kind()
	k.noun = "mute"
	k.parse = m.parse
	k.store = m.store
	k.checkLimits = m.checkLimits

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
	if err := m.checkLimits(ctx, records); err != nil { // a pipe may not have been checked
		return err
	}

	return m.entries.store(ctx, records)
}

func (m mutes) checkLimits(ctx context.Context, records []any) error {
	added := map[string][]string{}
	for _, record := range records {
		r := record.(entry)
		added[r.UserID] = append(added[r.UserID], r.Field)
	}

	userID, err := m.firstOverLimit(ctx, m.family, added, recipients.MaxMutes)
	if userID != "" {
		return fmt.Errorf("user %q would have more than %d mutes, which is the limit: end some, or remove them from the file", userID, recipients.MaxMutes)
	}

	return err
}

// firstOverLimit returns a user whose hash or sorted set would have more than limit entries with the added ones, or "".
func (b *Backup) firstOverLimit(ctx context.Context, f *keyschema.Family, added map[string][]string, limit int) (string, error) {
	for userIDs := range slices.Chunk(slices.Sorted(maps.Keys(added)), batch) {
		keys := make([]string, len(userIDs))
		for i, userID := range userIDs {
			keys[i] = f.Of(b.o.Keys, userID)
		}

		sizes, err := entries{b, f}.count(ctx, keys)
		if err != nil {
			return "", err
		}

		for i, userID := range userIDs {
			stored := sizes[i]
			if stored+len(added[userID]) <= limit {
				continue
			}

			lists, err := entries{b, f}.read(ctx, keys[i:i+1])
			if err != nil {
				return "", err
			}

			names := slices.Clone(added[userID])
			for pair := range slices.Chunk(lists[0], 2) {
				names = append(names, pair[0])
			}

			slices.Sort(names)
			if len(slices.Compact(names)) > max(limit, stored) {
				return userID, nil
			}
		}
	}

	return "", nil
}
