package backup

import (
	"cmp"
	"context"
	"errors"
	"unicode/utf8"

	"herald/internal/recipients"
	"herald/internal/recipients/topics"
	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
)

// kind is a type of record.
type kind struct {
	name     string // the type of its lines
	noun     string // what a summary calls one record
	optional bool   // a summary leaves it out if there is no record

	// owner returns the user or topic whose records a Redis key holds. ok is false for other keys.
	owner func(key string) (name string, ok bool)
	// family has such keys.
	family *keyschema.Family
	// key returns the key of a record that parse has returned.
	key func(record any) string
	// export passes the records of some owners to write, which encodes them as JSON. In place of a record that
	// cannot be read it passes an error.
	export func(ctx context.Context, owners []string, write writer) error
	// parse validates a line, and takes the fields that it knows from it.
	parse func(*line) (record any)
	// warnings returns what the HTTP API would say about a record that parse has returned.
	warnings func(record any) []string
	// store writes records that parse has returned, in order. It must be safe to repeat. It is nil if an import
	// ignores the records.
	store func(ctx context.Context, records []any) error
	// checkLimits fails if store would stop at a limit. It gets all of a file's records of this kind. Optional.
	checkLimits func(ctx context.Context, records []any) error
}

type writer func(owner string, record any) error

// ownKinds returns the records that have forms of their own, in the order in which they are stored. Other exported
// families are entries.
func (b *Backup) ownKinds() []kind {
	rdb, o := b.rdb, b.o
	store := recipients.NewStore(rdb, o.Keys, o.Budget)
	store.KeepsUnusedZones = true

	return []kind{
		b.registeredWorkspaces(),
		b.workspacePreferences(store),
		b.preferences(store),
		members(topics.New(rdb, topics.Options{Keys: o.Keys, Budget: o.Budget, AwaitReplicas: o.AwaitReplicas}), topics.Keys{Keyspace: o.Keys}),
		contacts(store),
	}
}

func (b *Backup) preferences(store *recipients.Store) kind {
	type record struct {
		Type        string                      `json:"type"`
		UserID      string                      `json:"userId"`
		Preferences recipients.ExportedDocument `json:"preferences"`
	}
	const name = "preferences"
	return kind{
		name: name, noun: "preference document",
		owner: userOf(store.Keys.Keyspace, recipients.PreferencesFamily), family: recipients.PreferencesFamily,
		key: func(r any) string { return store.Keys.Record(r.(record).UserID) },
		export: func(ctx context.Context, userIDs []string, write writer) error {
			choices, errs := store.ReadEach(ctx, userIDs)
			for i, userID := range userIDs {
				err := errs[i]
				switch d := choices[i].Document; {
				case errors.Is(err, recipients.ErrDamaged):
					err = write(userID, err)
				case err == nil && !d.Empty(): // else it has just been removed
					var exported recipients.ExportedDocument
					exported, err = store.Export(ctx, userID, "", d)
					if err == nil {
						err = write(userID, record{name, userID, exported})
					}
				}
				if err != nil {
					return err
				}
			}
			return nil
		},
		parse: func(l *line) any {
			return record{name, l.id("userId"), recipients.ExportedDocument{Document: take(l, "preferences", recipients.ParseDocument)}}
		},
		warnings: func(parsed any) []string {
			r := parsed.(record)
			return aboutUser(r.UserID, r.Preferences.Warnings())
		},
		store: func(ctx context.Context, records []any) error {
			userIDs, documents := make([]string, len(records)), make([]recipients.Document, len(records))
			for i, r := range records {
				userIDs[i], documents[i] = r.(record).UserID, r.(record).Preferences.Document
			}
			if err := b.clearOptIns(ctx, store, userIDs, documents); err != nil {
				return err
			}
			return cmp.Or(store.PutEach(ctx, userIDs, documents)...)
		},
	}
}

func contacts(store *recipients.Store) kind {
	type record struct {
		Type    string             `json:"type"`
		UserID  string             `json:"userId"`
		Contact recipients.Contact `json:"contact"`
		LinkKey string             `json:"linkKey,omitempty"`
	}
	const name = "contact"
	return kind{
		name: name, noun: "contact", optional: true,
		owner: userOf(store.Keys.Keyspace, recipients.ContactFamily), family: recipients.ContactFamily,
		key: func(r any) string { return store.Keys.Contact(r.(record).UserID) },
		export: func(ctx context.Context, userIDs []string, write writer) error {
			list, err := store.Contacts(ctx, userIDs)
			for i, c := range list {
				if c != (recipients.Contact{}) && err == nil { // else it has just been removed
					err = write(userIDs[i], record{name, userIDs[i], c, c.LinkKey})
				}
			}
			return err
		},
		parse: func(l *line) any {
			r := record{UserID: l.id("userId"), Contact: take(l, "contact", recipients.ParseContact)}
			if l.has("linkKey") {
				r.Contact.LinkKey = l.text("linkKey")
				if n := len(r.Contact.LinkKey); l.err == nil && (n < 16 || n > 128) {
					l.err = errors.New("linkKey must have 16 to 128 bytes")
				}
			}
			return r
		},
		warnings: func(r any) []string { return aboutUser(r.(record).UserID, r.(record).Contact.Warnings()) },
		store: func(ctx context.Context, records []any) error {
			userIDs, list := make([]string, len(records)), make([]recipients.Contact, len(records))
			for i, r := range records {
				userIDs[i], list[i] = r.(record).UserID, r.(record).Contact
			}
			return store.PutContacts(ctx, userIDs, list)
		},
	}
}

// userOf returns a kind.owner for a family of users' keys.
func userOf(keys redisx.Keyspace, f *keyschema.Family) func(string) (string, bool) {
	return func(key string) (string, bool) {
		userID, suffix, ok := keys.CutUserKey(key)
		return userID, ok && suffix == f.Suffix()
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
		owner: keys.CutMembers, family: topics.MembersFamily,
		key: func(r any) string { return keys.Members(r.(topics.Membership).Topic) },
		export: func(ctx context.Context, names []string, write writer) error {
			return store.Each(ctx, names, func(topic string, userIDs []string) error {
				for _, userID := range userIDs {
					var r any = record{name, topic, userID}
					if !utf8.ValidString(userID) { // JSON would make another id of it
						r = errors.New("a member's id is not UTF-8")
					}
					if err := write(topic, r); err != nil {
						return err
					}
				}
				return nil
			})
		},
		parse: func(l *line) any { return topics.Membership{Topic: l.id("topic"), UserID: l.id("userId")} },
		warnings: func(r any) []string {
			m := r.(topics.Membership)
			return append(topics.Doubts("topic", m.Topic), aboutUser(m.UserID, nil)...)
		},
		store: func(ctx context.Context, records []any) error {
			list := make([]topics.Membership, len(records))
			for i, r := range records {
				list[i] = r.(topics.Membership)
			}
			return store.Add(ctx, list)
		},
	}
}
