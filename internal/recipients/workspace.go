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
	"sync"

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

// WorkspaceDocumentOf parses a workspace's record. It returns an empty document for "" and for a damaged record, which
// the next write replaces.
func WorkspaceDocumentOf(record string) Document {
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

	return workspaceRecordIn(s.rdb.HGet(ctx, s.workspacesKey(userID), workspace))
}

func workspaceRecordIn(reply *redis.StringCmd) (string, error) {
	record, err := reply.Result()
	if err != nil && !errors.Is(err, redis.Nil) {
		return "", redisx.Unavailable("read preferences", err)
	}

	return record, nil
}

// GetWorkspace returns a user's document for a workspace.
func (s *Store) GetWorkspace(ctx context.Context, userID, workspace string) (Document, error) {
	record, err := s.readWorkspace(ctx, userID, workspace)

	return WorkspaceDocumentOf(record), err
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
		documents[workspace] = WorkspaceDocumentOf(record)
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
				documents[workspaces[i]] = new(WorkspaceDocumentOf(record))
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

// WorkspaceImport is a user's document for a workspace, from ParseWorkspaceDocument.
type WorkspaceImport struct {
	UserID, Workspace string
	Document          Document
}

// ImportWorkspaces is like Store.PutEach, but for workspaces' documents. It stops at the first error, which names the
// user and the workspace.
func (s *Store) ImportWorkspaces(ctx context.Context, list []WorkspaceImport) error {
	updates := make([]workspaceUpdate, len(list))
	for i, imported := range list {
		why := choosing
		if len(imported.Document.Unsubscribed) > 0 { // an unsubscribe is stored even beyond MaxWorkspaces
			why = optingOut
		}

		updates[i] = workspaceUpdate{imported.UserID, imported.Workspace, why, func(d *Document, readGeneral generalReader) error {
			record, err := readGeneral()
			if err != nil {
				return err
			}
			general, _ := documentOf(record) // a damaged document has no unsubscribes

			stored := *d
			*d = imported.Document.clone()

			return d.mergeImport(&stored, s.choiceOf(general))
		}}
	}

	written, err := s.applyEach(ctx, updates)
	if err != nil {
		failed := list[len(written)]

		return fmt.Errorf("user %q, workspace %q: %w", failed.UserID, failed.Workspace, err)
	}

	return nil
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

// workspaceUpdate is a change of a user's document for one workspace.
type workspaceUpdate struct {
	userID, workspace string
	why               purpose
	change            func(*Document, generalReader) error
}

// generalReader returns the record of the user's general preferences, which a batch has already read.
type generalReader func() (record string, _ error)

func (s *Store) updateWorkspace(ctx context.Context, userID, workspace string, why purpose, change func(*Document) error) (Document, error) {
	return s.apply(ctx, workspaceUpdate{userID, workspace, why, func(d *Document, _ generalReader) error { return change(d) }})
}

// apply stores an update, and repeats it if another write comes in between.
func (s *Store) apply(ctx context.Context, u workspaceUpdate) (Document, error) {
	var d Document
	read := func(ctx context.Context) (string, error) { return s.readWorkspace(ctx, u.userID, u.workspace) }

	err := s.compete(ctx, read, func(ctx context.Context, record string) (current string, done bool, err error) {
		var call redisx.Call

		d, call, err = s.prepare(ctx, u, record, func() (string, error) { return s.read(ctx, u.userID) })
		if err != nil {
			return "", false, err
		}

		return s.swapWorkspace(ctx, call)
	})
	if err != nil {
		return Document{}, err
	}

	return d, nil
}

// prepare returns the document that an update makes of a stored record, and the call of writeworkspace.lua that
// stores it. If the update reads the general preferences, the call writes only while they stay the same, so that it
// cannot override an unsubscribe that has arrived in between.
func (s *Store) prepare(ctx context.Context, u workspaceUpdate, record string, read generalReader) (Document, redisx.Call, error) {
	general := anyRecord
	readGeneral := sync.OnceValues(func() (_ string, err error) {
		general, err = read()

		return general, err
	})

	before := WorkspaceDocumentOf(record)
	d := before.clone()
	if err := u.change(&d, readGeneral); err != nil {
		return Document{}, redisx.Call{}, err
	}

	if u.why != restoring {
		d.keepUnsubscribe(&before)
	}
	if err := s.updateExemptionsInWorkspace(readGeneral, u.workspace, &before, &d, u.why); err != nil {
		return Document{}, redisx.Call{}, err
	}

	d.updateUserEntries(&before, u.why)

	origins, err := s.unsubscribeRecordEdits(ctx, u.userID, u.workspace, &before, &d)
	if err != nil {
		return Document{}, redisx.Call{}, err
	}

	limit := 0
	if u.why == choosing {
		limit = MaxWorkspaces
	}

	evenIfFull := u.why != choosing || d.optsOut(&before)
	channel, message := s.told(u.userID, d.workspaceFrame(u.workspace))

	keys := s.keysOf(write{userID: u.userID, origins: origins}, s.workspacesKey(u.userID))
	if general != anyRecord {
		keys = append(keys, s.Keys.Record(u.userID))
	}

	return d, redisx.Call{
		Keys: keys,
		Args: append([]any{d.workspaceRecord(), channel, message, record, evenIfFull, u.workspace, limit, general}, origins...),
	}, nil
}

// workspaceFrame returns the frame that tells the user's open browser pages about changed preferences for a workspace.
// The frame has its own type, because a page that runs the client of release 0.6.0 would otherwise mistake it for the
// general preferences.
func (d *Document) workspaceFrame(workspace string) string {
	name, _ := json.Marshal(workspace) // a string always encodes

	return fmt.Sprintf(`{"type":"workspace","workspace":%s,"preferences":%s}`, name, d.json())
}

func (s *Store) swapWorkspace(ctx context.Context, call redisx.Call) (current string, done bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	reply, err := writeWorkspaceScript.Run(ctx, s.rdb, call.Keys, call.Args...).Result()
	if err != nil {
		return "", false, redisx.Unavailable("store preferences", err)
	}
	if reply == int64(0) {
		problem := fmt.Sprintf(`is one too many: a user can have preferences for %d workspaces; replace some with {"emailSchedule":null} first`, MaxWorkspaces)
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
