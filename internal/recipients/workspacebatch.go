package recipients

import (
	"context"
	"maps"
	"slices"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// maxUpdates is the number of workspace documents that one round trip reads or writes.
const maxUpdates = 100

// updateWorkspaces changes a user's documents for the given workspaces, which must be distinct. It returns the email
// switches that it has changed.
func (s *Store) updateWorkspaces(ctx context.Context, userID string, workspaces []string, why purpose, change func(workspace string, d *Document) error) (switchChanges, error) {
	updates := make([]workspaceUpdate, len(workspaces))
	for i, workspace := range workspaces {
		updates[i] = workspaceUpdate{userID, workspace, why, func(d *Document, _ generalReader) error { return change(workspace, d) }}
	}

	written, err := s.applyEach(ctx, updates)

	changes := switchChanges{}
	for _, d := range written {
		maps.Copy(changes, d.intent.changes)
	}

	return changes, err
}

// applyEach is like calling apply for each update until one fails, but shares round trips. It returns the documents of
// the updates before the failed one. If Redis fails during a batch's writes, later updates of that batch may be stored.
func (s *Store) applyEach(ctx context.Context, updates []workspaceUpdate) (written []Document, _ error) {
	for batch := range slices.Chunk(updates, maxUpdates) {
		documents, calls, unprepared := s.prepareBatch(ctx, batch)

		round, cancel := context.WithTimeout(ctx, s.budget)
		replies := redisx.RunEach(round, s.rdb, writeWorkspaceScript.Script, calls)
		cancel()

		for i, u := range batch {
			var d Document
			var err error

			switch {
			case i == len(calls) && unprepared != nil:
				err = unprepared
			case i < len(calls) && replies[i].Err() != nil:
				err = redisx.Unavailable("store preferences", replies[i].Err())
			case i < len(calls) && replies[i].Val() == int64(1):
				d = documents[i]
			default: // it was not sent, or a concurrent write has come first
				d, err = s.apply(ctx, u)
			}
			if err != nil {
				return written, err
			}

			written = append(written, d)
		}
	}

	return written, nil
}

// prepareBatch prepares the updates up to the first one that fails, or that may depend on an earlier update's result.
func (s *Store) prepareBatch(ctx context.Context, batch []workspaceUpdate) (documents []Document, calls []redisx.Call, _ error) {
	keys := make([]string, len(batch))
	for i, u := range batch {
		keys[i] = s.workspacesKey(u.userID)
	}

	records := make([]*redis.StringCmd, len(batch))
	generals := make([]*redis.StringCmd, len(batch))
	counts := make([]*redis.IntCmd, len(batch))

	round, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	redisx.PipelineEach(round, s.rdb, keys, func(p redisx.Pipeline, i int) {
		records[i] = p.HGet(round, keys[i], batch[i].workspace)
		if slices.Index(keys, keys[i]) == i {
			generals[i] = p.Get(round, s.Keys.Record(batch[i].userID))
			counts[i] = p.HLen(round, keys[i])
		}
	})

	limited := false
	for i, u := range batch {
		first := slices.Index(keys, keys[i])

		limited = limited || u.why == choosing
		mayReachLimit := limited && int(counts[first].Val())+i >= MaxWorkspaces
		repeats := slices.ContainsFunc(batch[:i], func(other workspaceUpdate) bool { return other.userID == u.userID && other.workspace == u.workspace })
		if mayReachLimit || repeats {
			break
		}

		record, err := workspaceRecordIn(records[i])
		if err != nil {
			return documents, calls, err
		}

		d, call, err := s.prepare(ctx, u, record, func() (string, error) { return recordIn(generals[first]) })
		if err != nil {
			return documents, calls, err
		}

		documents = append(documents, d)
		calls = append(calls, call)
		if len(d.intent.edits) > 0 { // the next update may edit the same record of an unsubscribe
			break
		}
	}

	return documents, calls, nil
}
