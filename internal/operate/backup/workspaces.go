package backup

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"herald/internal/recipients"
	"herald/internal/recipients/topics"
	"herald/internal/recipients/workspaces"
	"herald/internal/redis/redisx"
)

func (b *Backup) registeredWorkspaces() kind {
	type record struct {
		Type      string               `json:"type"`
		ID        string               `json:"id"`
		Workspace workspaces.Workspace `json:"workspace"`
	}
	const name = "workspace"
	store := workspaces.New(b.rdb, b.o.Keys, b.o.Budget)
	head, tail, _ := strings.Cut(workspaces.Family.Key(b.o.Keys, "\x00"), "\x00")

	return kind{
		name: name, noun: "workspace", optional: true, family: workspaces.Family,
		owner: func(key string) (string, bool) {
			escaped, hasHead := strings.CutPrefix(key, head)
			escaped, hasTail := strings.CutSuffix(escaped, tail)
			if !hasHead || !hasTail {
				return "", false
			}

			return redisx.Unescape(escaped)
		},
		key: func(r any) string { return store.Key(r.(record).ID) },
		export: func(ctx context.Context, ids []string, write writer) error {
			keys := make([]string, len(ids))
			for i, id := range ids {
				keys[i] = store.Key(id)
			}

			ctx, cancel := context.WithTimeout(ctx, b.o.Budget)
			defer cancel()

			replies := make([]*redis.StringCmd, len(keys))
			redisx.PipelineEach(ctx, b.rdb, keys, func(p redisx.Pipeline, i int) { replies[i] = p.Get(ctx, keys[i]) })

			for i, id := range ids {
				text, err := replies[i].Bytes()
				if errors.Is(err, redis.Nil) { // the workspace has just been removed
					continue
				}
				if err != nil {
					return redisx.Unavailable("export workspaces", err)
				}

				w, damage := workspaces.Parse(text)
				var r any = record{name, id, w}
				if damage != nil {
					r = damage
				}

				if err := write(id, r); err != nil {
					return err
				}
			}

			return nil
		},
		parse:    func(l *line) any { return record{name, l.id("id"), take(l, "workspace", workspaces.Parse)} },
		warnings: func(r any) []string { return topics.Doubts("the workspace's id", r.(record).ID) },
		store: func(ctx context.Context, records []any) error {
			keys := make([]string, len(records))
			for i, r := range records {
				keys[i] = store.Key(r.(record).ID)
			}

			ctx, cancel := context.WithTimeout(ctx, b.o.Budget)
			defer cancel()

			replies := make([]*redis.StatusCmd, len(keys))
			redisx.PipelineEach(ctx, b.rdb, keys, func(p redisx.Pipeline, i int) {
				text, _ := json.Marshal(records[i].(record).Workspace) // strings always encode
				replies[i] = p.Set(ctx, keys[i], text, 0)
			})

			for _, reply := range replies {
				if reply.Err() != nil {
					return redisx.Unavailable("store a workspace", reply.Err())
				}
			}

			return nil
		},
	}
}

// typeWorkspacePreferences is the type of the record that holds a user's preferences for one workspace. An import
// stores these records before the user's general preferences. Otherwise an imported unsubscribe from all email would
// look newer than the opt-ins that the user has made in workspaces since.
const typeWorkspacePreferences = "workspacePreferences"

type userWorkspace struct{ userID, workspace string }

func (b *Backup) workspacePreferences(store *recipients.Store) kind {
	type record struct {
		Type        string                      `json:"type"`
		UserID      string                      `json:"userId"`
		Workspace   string                      `json:"workspace"`
		Preferences recipients.ExportedDocument `json:"preferences"`
	}
	const name = typeWorkspacePreferences

	return kind{
		name: name, noun: "workspace preference document", optional: true,
		owner: userOf(b.o.Keys, recipients.WorkspacesFamily), family: recipients.WorkspacesFamily,
		key: func(r any) string { return recipients.WorkspacesFamily.Of(b.o.Keys, r.(record).UserID) },
		export: func(ctx context.Context, userIDs []string, write writer) error {
			keys := make([]string, len(userIDs))
			for i, userID := range userIDs {
				keys[i] = recipients.WorkspacesFamily.Of(b.o.Keys, userID)
			}

			// A document can be large, so a round trip reads no more of them than one user can have.
			return entries{b, recipients.WorkspacesFamily}.readEach(ctx, keys, recipients.MaxWorkspaces, func(i int, words []string) error {
				userID := userIDs[i]
				documents := map[string]recipients.Document{}
				for pair := range slices.Chunk(words, 2) {
					documents[pair[0]] = recipients.WorkspaceDocumentOf(pair[1])
				}

				// A user can have preferences in only a limited number of workspaces. An import enforces that limit,
				// except for workspace preferences that contain an unsubscribe. Export those last, so that on import
				// they do not use up the room that the user's other workspaces need.
				names := slices.SortedFunc(maps.Keys(documents), func(x, y string) int {
					return cmp.Or(cmp.Compare(len(documents[x].Unsubscribed), len(documents[y].Unsubscribed)), cmp.Compare(x, y))
				})

				for _, workspace := range names {
					d, err := store.Export(ctx, userID, workspace, documents[workspace])
					if err != nil {
						return err
					}

					var r any = record{name, userID, workspace, d}
					if d.Empty() { // an empty document is never stored, so this one is damaged
						r = recipients.ErrDamaged
					}

					if err := write(userID, r); err != nil {
						return err
					}
				}

				return nil
			})
		},
		parse: func(l *line) any {
			return record{name, l.id("userId"), l.id("workspace"), recipients.ExportedDocument{Document: take(l, "preferences", recipients.ParseWorkspaceDocument)}}
		},
		warnings: func(parsed any) []string {
			r := parsed.(record)

			return append(topics.Doubts("workspace", r.Workspace), aboutUser(r.UserID, r.Preferences.Warnings())...)
		},
		checkLimits: func(ctx context.Context, records []any) error {
			added := map[string][]string{}
			for _, parsed := range records {
				r := parsed.(record)
				if len(r.Preferences.Unsubscribed) == 0 && !r.Preferences.Empty() { // an unsubscribe is stored beyond the limit
					added[r.UserID] = append(added[r.UserID], r.Workspace)
				}
			}

			userID, err := b.firstOverLimit(ctx, recipients.WorkspacesFamily, added, recipients.MaxWorkspaces)
			if userID != "" {
				return fmt.Errorf("user %q would have preferences for more than %d workspaces, which is the limit: remove some from the file", userID, recipients.MaxWorkspaces)
			}

			return err
		},
		store: func(ctx context.Context, records []any) error {
			list := make([]recipients.WorkspaceImport, len(records))
			for i, parsed := range records {
				r := parsed.(record)
				list[i] = recipients.WorkspaceImport{UserID: r.UserID, Workspace: r.Workspace, Document: r.Preferences.Document}
				b.imported[userWorkspace{r.UserID, r.Workspace}] = true
			}

			return store.ImportWorkspaces(ctx, list)
		},
	}
}

// clearOptIns removes users' opt-ins in individual workspaces, if their imported general preferences turn the same
// messages off. It skips the workspaces for which the file has its own record.
func (b *Backup) clearOptIns(ctx context.Context, store *recipients.Store, userIDs []string, documents []recipients.Document) error {
	keys := make([]string, len(userIDs))
	for i, userID := range userIDs {
		keys[i] = recipients.WorkspacesFamily.Of(b.o.Keys, userID)
	}

	within, cancel := context.WithTimeout(ctx, b.o.Budget)
	defer cancel()

	replies := make([]*redis.StringSliceCmd, len(keys))
	redisx.PipelineEach(within, b.rdb, keys, func(p redisx.Pipeline, i int) { replies[i] = p.HKeys(within, keys[i]) })

	for i, userID := range userIDs {
		names, err := replies[i].Result()
		if err != nil && !redis.HasErrorPrefix(err, "WRONGTYPE") {
			return redisx.Unavailable("read preferences", err)
		}

		names = slices.DeleteFunc(names, func(workspace string) bool { return b.imported[userWorkspace{userID, workspace}] })
		if len(names) == 0 {
			continue
		}

		if err := store.ClearOptInsForImport(ctx, userID, &documents[i], names); err != nil {
			return err
		}
	}

	return nil
}

// withWorkspaceKeys extends a list of keys to export. For each key of a user's general preferences, it adds the key of
// that user's workspace preferences, because the workspace preferences must be exported first. It leaves out the
// workspace keys that the export has already written.
func (e *exporter) withWorkspaceKeys(keys []string) []string {
	all := slices.Clone(keys)
	owner := userOf(e.o.Keys, recipients.PreferencesFamily)
	for _, key := range keys {
		if userID, ok := owner(key); ok {
			all = append(all, recipients.WorkspacesFamily.Of(e.o.Keys, userID))
		}
	}
	slices.Sort(all)

	return slices.DeleteFunc(slices.Compact(all), func(key string) bool { return e.workspaceKeys[key] })
}
