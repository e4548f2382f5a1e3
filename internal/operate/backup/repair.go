package backup

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"herald/internal/delivery/sendcontrol"
	"herald/internal/delivery/unsent"
	"herald/internal/login/logouts"
	"herald/internal/membership"
	"herald/internal/recipients"
	"herald/internal/redis/janitor"
	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
)

// Repair makes the keys of restored data that are keyschema.Family.Repaired what they were in the replaced data, and
// erases whoever was erased there. An erasure shows only as a user who is missing, or whose history begins later than
// in the backup. Its logout proves nothing, because the user may have come back. Each step is safe to repeat.
type Repair struct {
	// Erased lists the users whom Run erases.
	Erased []string
	// Spared has the users whom the file lacks, but whom a gateway may have created since the restore.
	Spared map[string]bool
	// Started means that a gateway may have run on the restored data.
	Started bool
	// Doubt says why the file cannot tell which pending items to stop. It is "" if it can.
	Doubt string

	b      *Backup
	file   replay
	keys   map[string]bool // of the file; true once Run has removed the restored key
	stale  []string        // keys that the file lacks
	paused bool            // by a restore

	pending map[unsent.Name]string // of the file, with their progress
	origins map[string]string      // the file's keys of membership.OriginFamily, with their values

	exportedAt int64 // in Unix ms
	since      int64 // what is newer, in Unix ms, has happened after the restore
}

var errUnrelated = errors.New("it would erase most users, or most of a shard's, so the file is probably incomplete, or not from the data " +
	"that the restore has replaced: " + importPlainly)

const importPlainly = "import it without --repair, which removes nothing"

// minShardUsers is how many users a Cluster's shard needs before the erasure of most of them looks like a loss of data.
const minShardUsers = 5

// PlanRepair checks a file that Export has written with ForRepair, and compares it with the data. It writes nothing.
// hasMarks is true for a data directory, because elsewhere any marks are outdated. The caller must call Close.
func (b *Backup) PlanRepair(ctx context.Context, r io.Reader, hasMarks bool) (*Repair, error) {
	file, ok := newReplay(r)
	if !ok {
		return nil, errors.New("a repair reads its input twice: name a file instead of a pipe")
	}

	repair := &Repair{b: b, file: file, keys: map[string]bool{}, Spared: map[string]bool{}}
	repair.pending = map[unsent.Name]string{}
	repair.origins = map[string]string{}
	repair.Doubt = "the file does not list what was pending, because the replaced data is incomplete, or an earlier release has written the file"

	err := repair.plan(ctx, hasMarks)
	if err != nil {
		repair.Close()
		return nil, err
	}

	return repair, nil
}

// Close releases the copy of a pipe.
func (r *Repair) Close() { r.file.close() }

func (r *Repair) plan(ctx context.Context, hasMarks bool) error {
	b := r.b

	sending, err := sendcontrol.New(b.rdb, b.o.Keys, b.o.Budget, nil).Refresh(ctx)
	if err != nil {
		return err
	}

	r.paused = sending.Restored()

	mark := noMark
	if hasMarks {
		mark, err = newestMark(ctx, b.rdb, b.o.Keys)
		if err != nil {
			return redisx.Unavailable("read the marks of backups", err)
		}
	}

	known, descends, err := r.readFile(mark.Member.(string))
	if err != nil {
		return err
	}

	if !descends && mark != noMark && !r.paused {
		return errors.New("this data has moved on since the file was written, so a repair would undo newer choices: import the file without --repair")
	}

	if !descends && mark != noMark {
		r.Doubt = "the replaced data does not descend from the backup"
	}

	restoredAt := sending.RestoredAt
	if descends {
		restoredAt = max(restoredAt, int64(mark.Score))
	}

	since := restoredAt
	if !hasMarks || since == 0 { // the time of the restore is unknown, but the export usually comes before it
		since = r.exportedAt
	}
	if sending.WentBack { // the gateways have gone on with this data, perhaps long before the export
		since = min(since, sending.RestoredAt)
	}

	started := membership.MayHaveStarted(ctx, b.rdb, b.o.Keys, time.UnixMilli(since))
	r.since = since
	r.Started = started

	users := map[string]bool{}
	kept, erased := map[string]int{}, map[string]int{} // by shard; erased also counts those who may have been
	allErased := 0
	outdated := "" // a user whose newest notification in the backup is newer than the file's
	var origins []string
	err = janitor.Scan(ctx, b.rdb, b.o.Keys.Key("*"), janitor.Options{Budget: b.o.Budget, Pause: time.Microsecond}, func(keys []string) error {
		found, err := b.newUsers(ctx, keys, users)
		if err != nil {
			return err
		}

		for _, u := range found {
			record, exists := known[u.userID]
			isNew := restoredAt != 0 && u.oldest > restoredAt
			cameBack := u.oldest != 0 && u.oldest < record.HistoryFrom
			shard := redisx.Shard(ctx, b.rdb, recipients.PreferencesFamily.Of(b.o.Keys, u.userID))

			if !exists && (isNew || (started && (u.oldest == 0 || u.oldest > since))) {
				r.Spared[u.userID] = true
			}

			if isNew || (exists && !cameBack) {
				kept[shard]++

				if exists && u.oldest != 0 && record.Newest < u.newest && (u.newest <= since || !started) {
					outdated = u.userID
				}

				continue
			}

			erased[shard]++
			allErased++
			if !r.Spared[u.userID] {
				r.Erased = append(r.Erased, u.userID)
			}
		}

		keys, err = b.copiedKeys(ctx, keys)
		origins = append(origins, slices.DeleteFunc(slices.Clone(keys), func(key string) bool {
			return copiedFamily(key, b.o.Keys.Prefix) != membership.OriginFamily
		})...)
		r.stale = append(r.stale, slices.DeleteFunc(keys, func(key string) bool {
			_, inFile := r.keys[key]
			return inFile || r.spares(key) || r.isNeverRemoved(key)
		})...)

		return err
	})
	if err != nil || descends {
		return err
	}

	if 2*allErased > len(users) {
		return errUnrelated
	}

	for shard, n := range erased {
		if n > kept[shard] && n+kept[shard] >= minShardUsers {
			return errUnrelated
		}
	}

	if r.Doubt != "" { // the file has no evidence, or the operator has overruled the marks
		return nil
	}

	if outdated != "" {
		return fmt.Errorf("the file does not descend from the backup, because it lacks the newest notification of the user %q: %s", outdated, importPlainly)
	}

	return r.checkOrigins(ctx, origins)
}

// checkOrigins compares the restored data's keys of membership.OriginFamily with the file's.
func (r *Repair) checkOrigins(ctx context.Context, keys []string) error {
	for _, key := range keys {
		origin, err := r.b.rdb.Get(ctx, key).Result()
		if err != nil {
			return redisx.Unavailable("read the origin of the data", err)
		}

		// A node that starts after the restore adds an origin if the backup has none.
		if origin != r.origins[key] && keyschema.Number(origin) < r.exportedAt {
			return errors.New("the file is from another deployment, or from a Redis that was emptied after the backup: " + importPlainly)
		}
	}

	return nil
}

// isNeverRemoved reports whether a key stays even if the file lacks it. A file of release 0.14.0 has no lasting logouts.
func (r *Repair) isNeverRemoved(key string) bool {
	family := copiedFamily(key, r.b.o.Keys.Prefix)

	return family == marksFamily || family == membership.OriginFamily || family == logouts.LastingFamily || family == logouts.ListFamily
}

// spares reports whether a key of a spared user stays. Their devices, sessions and topics do not, because those are
// also in shared keys, which the file replaces.
func (r *Repair) spares(key string) bool {
	userID, suffix, _ := r.b.o.Keys.CutUserKey(key)

	return r.Spared[userID] && !slices.Contains([]string{"push", "mobile1", "sessions", "topics"}, suffix)
}

// readFile returns each user's record, and whether the file has the mark of a backup.
func (r *Repair) readFile(mark string) (users map[string]userRecord, hasMark bool, _ error) {
	users = map[string]userRecord{}
	progress := Progress{Phase: "checking", Total: r.file.size}

	err := r.b.pass(r.file.first, r.b.kinds, &progress, func(_ *kind, record any) error {
		switch record := record.(type) {
		case userRecord:
			users[record.UserID] = record
			r.exportedAt = record.ExportedAt
		case pendingRecord:
			r.pending[record.Name] = record.Progress
		case pendingEnd:
			r.Doubt = ""
		case keyRecord:
			if copiedFamily(record.Key, "") == membership.OriginFamily {
				r.origins[r.b.o.Keys.Key(record.Key)] = string(record.Values[1])
				break
			}

			r.keys[r.b.o.Keys.Key(record.Key)] = false
			if record.Key == marksFamily.Name {
				hasMark = hasMark || slices.ContainsFunc(record.Values, func(value []byte) bool { return string(value) == mark })
			}
		}

		return nil
	})
	if err == nil && len(users)+len(r.keys) == 0 {
		err = errors.New("the file has nothing for a repair: write it with gateway export --repair")
	}

	return users, hasMark, err
}

// Pause pauses sending as a restore does, unless one has.
func (r *Repair) Pause(ctx context.Context) error {
	if r.paused {
		return nil
	}

	return sendcontrol.New(r.b.rdb, r.b.o.Keys, r.b.o.Budget, nil).PauseAfterRestore(ctx)
}

// Run repairs the data. The erasures come first, because an erased user may have come back with new preferences.
func (r *Repair) Run(ctx context.Context, erase func(ctx context.Context, userID string) error) error {
	for i, userID := range r.Erased {
		r.b.o.Progress(Progress{Phase: "erasing", Done: int64(i), Total: int64(len(r.Erased)), Records: int64(i + 1)})

		err := erase(ctx, userID)
		if err != nil {
			return fmt.Errorf("erase a user: %w", err)
		}
	}

	for keys := range slices.Chunk(r.stale, batch) {
		err := r.send(ctx, func(ctx context.Context, p redisx.Pipeline) {
			for _, key := range keys {
				p.Unlink(ctx, key)
			}
		})
		if err != nil {
			return err
		}
	}

	err := r.file.rewind()
	if err != nil {
		return err
	}

	kinds := slices.Clone(r.b.kinds)
	for i := range kinds {
		kinds[i].store = r.storeKeys
	}

	_, err = r.b.storeRecords(ctx, r.file.second, kinds, r.file.size, func(k *kind, _ any) bool { return k.name == keyKind.name })

	return err
}

func (r *Repair) storeKeys(ctx context.Context, records []any) error {
	return r.send(ctx, func(ctx context.Context, p redisx.Pipeline) {
		for _, record := range records {
			r.queueKey(ctx, p, record.(keyRecord))
		}
	})
}

func (r *Repair) queueKey(ctx context.Context, p redisx.Pipeline, record keyRecord) {
	space := r.b.o.Keys
	key := space.Key(record.Key)
	family := copiedFamily(record.Key, "")

	if family == marksFamily || family == membership.OriginFamily { // the restored notifications do not descend from later backups
		return
	}

	if family == logouts.LastingFamily { // the user may have been logged out again since the restore
		logouts.QueueRaise(ctx, p, key, string(record.Values[1]))
		return
	}

	if !r.keys[key] {
		r.keys[key] = true
		p.Unlink(ctx, key)
	}

	for pair := range slices.Chunk(record.Values, 2) {
		entries{r.b, family}.add(ctx, p, key, entry{Field: string(pair[0]), Value: string(pair[1])})
	}

	if record.ExpiresAt != 0 {
		p.PExpireAt(ctx, key, time.UnixMilli(record.ExpiresAt))
	}

	userID, _, _ := space.CutUserKey(key)
	switch family {
	case recipients.PreferencesFamily:
		recipients.NoteCopied(ctx, p, space, userID, string(record.Values[1]))
	case recipients.WorkspacesFamily:
		recipients.NoteCopied(ctx, p, space, userID, "")
	}
}

func (r *Repair) send(ctx context.Context, queue func(context.Context, redisx.Pipeline)) error {
	ctx, cancel := context.WithTimeout(ctx, r.b.o.Budget)
	defer cancel()

	pipe := redisx.NewPipeline(r.b.rdb)
	queue(ctx, pipe)

	_, err := pipe.Exec(ctx)

	return redisx.Wrap("repair keys", err)
}
