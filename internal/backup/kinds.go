package backup

import (
	"cmp"
	"context"
	"fmt"

	"github.com/redis/go-redis/v9"

	"herald/internal/recipients"
	"herald/internal/topics"
)

// kind is a type of record.
type kind struct {
	name string // the type of its lines
	noun string // what a summary calls one record

	// owner returns the user or topic whose records a Redis key holds. ok is false for other keys.
	owner func(key string) (name string, ok bool)
	// export passes the records of some owners to write, which encodes them as JSON.
	export func(ctx context.Context, owners []string, write func(record any) error) error
	// parse validates a line, and takes the fields that it knows from it.
	parse func(*line) (record any)
	// store writes records that parse has returned, in order. It must be safe to repeat.
	store func(ctx context.Context, records []any) error
}

// kinds lists all that is exported.
func kinds(rdb redis.UniversalClient, o Options) []kind {
	return []kind{
		preferences(recipients.NewStore(rdb, o.Keys, o.Budget)),
		members(topics.New(rdb, topics.Options{Keys: o.Keys, Budget: o.Budget, AwaitReplicas: o.AwaitReplicas}), topics.Keys{Keyspace: o.Keys}),
	}
}

func preferences(store *recipients.Store) kind {
	type record struct {
		Type        string              `json:"type"`
		UserID      string              `json:"userId"`
		Preferences recipients.Document `json:"preferences"`
	}
	const name = "preferences"
	return kind{
		name: name, noun: "preference document",
		owner: func(key string) (string, bool) {
			userID, _, ok := store.Keys.CutUserKey(key)
			return userID, ok && store.Keys.Record(userID) == key
		},
		export: func(ctx context.Context, userIDs []string, write func(any) error) error {
			choices, errs := store.ReadEach(ctx, userIDs)
			for i, userID := range userIDs {
				if errs[i] != nil {
					return fmt.Errorf("user %q: %w", userID, errs[i])
				}
				if d := choices[i].Document; !d.Empty() { // else it has just been removed
					if err := write(record{name, userID, d}); err != nil {
						return err
					}
				}
			}
			return nil
		},
		parse: func(l *line) any {
			return record{name, l.id("userId"), take(l, "preferences", recipients.ParseDocument)}
		},
		store: func(ctx context.Context, records []any) error {
			userIDs, documents := make([]string, len(records)), make([]recipients.Document, len(records))
			for i, r := range records {
				userIDs[i], documents[i] = r.(record).UserID, r.(record).Preferences
			}
			return cmp.Or(store.PutEach(ctx, userIDs, documents)...)
		},
	}
}

func members(store *topics.Store, keys topics.Keys) kind {
	type record struct {
		Type   string `json:"type"`
		Topic  string `json:"topic"`
		UserID string `json:"userId"`
	}
	const name = "member"
	return kind{
		name: name, noun: "membership",
		owner: keys.CutMembers,
		export: func(ctx context.Context, names []string, write func(any) error) error {
			return store.Each(ctx, names, func(topic string, userIDs []string) error {
				for _, userID := range userIDs {
					if err := write(record{name, topic, userID}); err != nil {
						return err
					}
				}
				return nil
			})
		},
		parse: func(l *line) any { return topics.Membership{Topic: l.id("topic"), UserID: l.id("userId")} },
		store: func(ctx context.Context, records []any) error {
			list := make([]topics.Membership, len(records))
			for i, r := range records {
				list[i] = r.(topics.Membership)
			}
			return store.Add(ctx, list)
		},
	}
}
