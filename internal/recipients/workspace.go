package recipients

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

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// A user's preferences for one workspace are stored as a Document, like the general preferences.

// MaxWorkspaces is the number of workspaces for which a user can have preferences.
const MaxWorkspaces = 1000

var writeWorkspaceScript = Lua.Script("preferences", "writeworkspace.lua")

// workspaceRecord returns the stored form of a workspace's document, or "" if it is empty. The form has four parts: the
// version "1", the kind patterns that turn the inbox on or off, a line feed, and the document's JSON. The patterns are
// encoded as record.go describes, with the most specific first.
func (d *Document) workspaceRecord() string {
	if d.Empty() {
		return ""
	}

	verdicts := d.inboxPatterns()
	patterns := slices.SortedFunc(maps.Keys(verdicts), func(a, b string) int {
		return cmp.Or(cmp.Compare(patternRank(b), patternRank(a)), cmp.Compare(a, b))
	})

	record := []byte("1")
	for _, pattern := range patterns {
		text, open := strings.CutSuffix(pattern, "*")
		end := byte(3)
		if open {
			end = 2
		}

		record = append(append(record, 1), text...)
		record = append(record, end, verdictOf(verdicts[pattern]))
	}

	return string(record) + "\n" + string(d.storedJSON())
}

// workspaceDocumentOf parses a workspace's record. It returns an empty document for "" and for a damaged record, which
// the next write replaces.
func workspaceDocumentOf(record string) Document {
	d, _ := documentOf(record)
	d.scoped = true

	return d
}

func (s *Store) workspacesKey(userID string) string {
	return WorkspacesFamily.Of(s.Keys.Keyspace, userID)
}

func (s *Store) readWorkspace(ctx context.Context, userID, workspace string) (record string, _ error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	record, err := s.rdb.HGet(ctx, s.workspacesKey(userID), workspace).Result()
	if err != nil && !errors.Is(err, redis.Nil) {
		return "", redisx.Unavailable("read preferences", err)
	}

	return record, nil
}

// GetWorkspace returns a user's document for a workspace.
func (s *Store) GetWorkspace(ctx context.Context, userID, workspace string) (Document, error) {
	record, err := s.readWorkspace(ctx, userID, workspace)

	return workspaceDocumentOf(record), err
}

// GetWorkspaces returns all of a user's workspace documents, keyed by workspace.
func (s *Store) GetWorkspaces(ctx context.Context, userID string) (map[string]Document, error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	records, err := s.rdb.HGetAll(ctx, s.workspacesKey(userID)).Result()
	if err != nil && !redis.HasErrorPrefix(err, "WRONGTYPE") {
		return nil, redisx.Unavailable("read preferences", err)
	}

	documents := make(map[string]Document, len(records))
	for workspace, record := range records {
		documents[workspace] = workspaceDocumentOf(record)
	}

	return documents, nil
}

// queueWorkspaces adds a command to a pipeline that reads a user's documents for the given workspaces. Once the
// pipeline has run, reply returns the documents that exist.
func (s *Store) queueWorkspaces(ctx context.Context, p redisx.Pipeline, userID string, workspaces []string) (reply func() (map[string]*Document, error)) {
	if len(workspaces) == 0 {
		return func() (map[string]*Document, error) { return nil, nil }
	}

	records := p.HMGet(ctx, s.workspacesKey(userID), workspaces...)

	return func() (map[string]*Document, error) {
		if err := records.Err(); err != nil {
			return nil, redisx.Unavailable("read preferences", err)
		}

		documents := map[string]*Document{}
		for i, value := range records.Val() {
			if record, ok := value.(string); ok {
				documents[workspaces[i]] = new(workspaceDocumentOf(record))
			}
		}

		return documents, nil
	}
}

// UpdateWorkspace is like Store.Update, but for a workspace's document. It fails with a *notify.FieldError if the user
// would then have preferences for more than MaxWorkspaces workspaces.
func (s *Store) UpdateWorkspace(ctx context.Context, userID, workspace string, change func(*Document) error) (Document, error) {
	return s.updateWorkspace(ctx, userID, workspace, choosing, change)
}

// ImportWorkspace is like Store.PutEach, but for one document from ParseWorkspaceDocument.
func (s *Store) ImportWorkspace(ctx context.Context, userID, workspace string, imported Document) error {
	record, err := s.read(ctx, userID)
	if err != nil {
		return err
	}
	general, _ := documentOf(record) // a damaged document has no unsubscribes

	why := choosing
	if len(imported.Unsubscribed) > 0 { // an unsubscribe is stored even beyond MaxWorkspaces
		why = optingOut
	}

	_, err = s.updateWorkspace(ctx, userID, workspace, why, func(d *Document) error {
		stored := *d
		*d = imported.clone()

		return d.mergeImport(&stored, &general)
	})

	return err
}

// ClearOptInsForImport prepares for importing a user's general preferences. If the imported preferences turn a setting
// off, it removes the opt-ins that would keep that setting on in the given workspaces, as Store.Update would. Call it
// before Store.PutEach.
func (s *Store) ClearOptInsForImport(ctx context.Context, userID string, imported *Document, workspaces []string) error {
	record, err := s.read(ctx, userID)
	if err != nil {
		return err
	}
	stored, _ := documentOf(record) // a damaged document is replaced

	imported.intent.method = ByImport
	imported.intent.changes, err = s.clearOptInsWhere(ctx, userID, imported.turnedOffSince(&stored), func(workspace string) bool {
		return slices.Contains(workspaces, workspace)
	})

	return err
}

func (s *Store) updateWorkspace(ctx context.Context, userID, workspace string, why purpose, change func(*Document) error) (Document, error) {
	var d Document
	read := func(ctx context.Context) (string, error) { return s.readWorkspace(ctx, userID, workspace) }

	err := s.compete(ctx, read, func(ctx context.Context, record string) (current string, done bool, _ error) {
		before := workspaceDocumentOf(record)
		d = before.clone()
		if err := change(&d); err != nil {
			return "", false, err
		}
		if why != restoring {
			d.keepUnsubscribe(&before)
		}
		if err := s.updateExemptionsInWorkspace(ctx, userID, workspace, &before, &d, why); err != nil {
			return "", false, err
		}

		d.updateUserEntries(&before, why)

		origins, err := s.unsubscribeRecordEdits(ctx, userID, workspace, &before, &d)
		if err != nil {
			return "", false, err
		}

		limit := 0
		if why == choosing {
			limit = MaxWorkspaces
		}
		w := write{userID: userID, old: record, record: d.workspaceRecord(), frame: d.workspaceFrame(workspace), evenIfFull: why != choosing || d.optsOut(&before)}
		w.origins = origins

		return s.swapWorkspace(ctx, w, workspace, limit)
	})
	if err != nil {
		return Document{}, err
	}

	return d, nil
}

// workspaceFrame returns the frame that tells the user's open browser pages about changed preferences for a workspace.
// The frame has its own type, because a page that runs the client of release 0.6.0 would otherwise mistake it for the
// general preferences.
func (d *Document) workspaceFrame(workspace string) string {
	name, _ := json.Marshal(workspace) // a string always encodes

	return fmt.Sprintf(`{"type":"workspace","workspace":%s,"preferences":%s}`, name, d.json())
}

func (s *Store) swapWorkspace(ctx context.Context, w write, workspace string, limit int) (current string, done bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	keys := s.keysOf(w, s.workspacesKey(w.userID))
	channel, message := s.told(w.userID, w.frame)
	args := append([]any{w.record, channel, message, w.old, w.evenIfFull, workspace, limit}, w.origins...)

	reply, err := writeWorkspaceScript.Run(ctx, s.rdb, keys, args...).Result()
	if err != nil {
		return "", false, redisx.Unavailable("store preferences", err)
	}
	if reply == int64(0) {
		problem := fmt.Sprintf(`is one too many: a user can have preferences for %d workspaces; replace some with {"emailSchedule":null} first`, limit)
		return "", false, &notify.FieldError{Field: "workspace", Problem: problem}
	}

	current, changed := reply.(string)

	return current, !changed, nil
}

// Leave removes a user's mutes and preferences in a workspace, but keeps the user's unsubscribes there. It is safe to
// retry, and works when Redis is full.
func (s *Store) Leave(ctx context.Context, userID, workspace string) error {
	_, err := s.updateWorkspace(ctx, userID, workspace, optingOut, func(d *Document) error {
		*d = Document{scoped: true}
		return nil
	})
	if err != nil {
		return err
	}

	mutes, _, err := s.ListMutes(ctx, userID, &notify.Selection{Workspace: workspace, Exact: true}, "", MaxMutes)
	if err != nil || len(mutes) == 0 {
		return err
	}

	members := make([]string, len(mutes))
	for i, mute := range mutes {
		members[i] = MuteMember(mute.Thing)
	}

	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	err = s.rdb.ZRem(ctx, MutesFamily.Of(s.Keys.Keyspace, userID), members).Err()

	return redisx.Wrap("remove mutes", err)
}
