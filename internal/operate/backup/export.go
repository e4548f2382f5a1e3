package backup

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/redisx"
)

// Limit: An export is not a snapshot. What changes while it runs may be missing, and a record may appear twice.

// Exported says what an export has written.
type Exported struct {
	Summary Summary
	Damaged []string // names the first maxDamaged records that were left out, and why
	Skipped int      // all records that were left out

	damagedKeys map[string]bool
	shards      map[string]bool // addresses of the primaries that have records
}

const maxDamaged = 1000

// Export writes all records that Import accepts to w, and names the others in the result. It is no snapshot:
// what changes meanwhile may be missing, and a record may appear twice. After an error the last line is
// missing, so Import rejects the output.
func (b *Backup) Export(ctx context.Context, w io.Writer) (Exported, error) {
	slots, err := b.slotOwners(ctx)
	if err != nil {
		return Exported{}, err
	}
	servers, err := b.servers(ctx)
	if err != nil {
		return Exported{}, err
	}
	e := exporter{Backup: b, out: bufio.NewWriterSize(w, 64<<10), progress: Progress{Phase: "exporting"}, workspaceKeys: map[string]bool{}, users: map[string]bool{}}
	e.Exported = Exported{Summary: Summary{}, damagedKeys: map[string]bool{}, shards: map[string]bool{}}
	before := make([]serverState, len(servers))
	for i, server := range servers {
		before[i] = b.stateOf(ctx, server)
		e.progress.Total += max(0, before[i].keys)
	}
	fmt.Fprintf(e.out, "{\"type\":%q,\"version\":%d}\n", typeHeader, version) // Flush reports errors
	if b.ListPending != nil {
		e.exportPending(ctx)
	}
	for i, server := range servers {
		records := e.progress.Records
		if err := e.scan(ctx, server); err != nil {
			return Exported{}, err
		}
		e.shards[redisx.Addr(server)] = e.progress.Records > records
		if now := b.stateOf(ctx, server); now.lostSince(before[i]) {
			return Exported{}, errors.New("records may be missing, because Redis was restarted, replaced or emptied meanwhile: check it, and export again")
		}
	}
	// A key that moves to a server that has already been scanned is missed.
	migrating := slices.ContainsFunc(servers, func(server redisx.Commands) bool { return b.migrating(ctx, server) })
	if now, err := b.slotOwners(ctx); err != nil {
		return Exported{}, err
	} else if migrating || !slices.Equal(now, slots) {
		return Exported{}, errors.New("slots of the Redis Cluster have moved or are migrating, so records may be missing: export again when the migration has finished")
	}
	fmt.Fprintf(e.out, "{\"type\":%q,\"records\":%d}\n", typeEnd, e.progress.Records)
	return e.Exported, e.out.Flush()
}

// servers returns the primaries.
func (b *Backup) servers(ctx context.Context) ([]redisx.Commands, error) {
	ctx, cancel := context.WithTimeout(ctx, b.o.Budget)
	defer cancel()
	servers, err := redisx.Primaries(ctx, b.rdb)
	if err != nil {
		return nil, redisx.Unavailable("find the primaries", err)
	}
	return servers, nil
}

// serverState is what shows that a SCAN did not run over the same data from start to end.
type serverState struct {
	run  string // id of the process; "" if INFO is not permitted
	keys int64  // -1 if DBSIZE is not
}

func (b *Backup) stateOf(ctx context.Context, server redisx.Commands) (s serverState) {
	ctx, cancel := context.WithTimeout(ctx, b.o.Budget)
	defer cancel()
	s.run = redisx.InfoField(server.Info(ctx, "server").Val(), "run_id")
	var err error
	if s.keys, err = server.DBSize(ctx).Result(); err != nil {
		s.keys = -1
	}
	return s
}

func (s serverState) lostSince(before serverState) bool {
	// With fewer keys, one step of the scan has seen them all.
	return s.run != "" && before.run != "" && s.run != before.run || before.keys > batch && s.keys >= 0 && s.keys < before.keys/10
}

// migrating reports whether a primary is handing a slot over.
func (b *Backup) migrating(ctx context.Context, server redisx.Commands) bool {
	ctx, cancel := context.WithTimeout(ctx, b.o.Budget)
	defer cancel()
	return redisx.Clustered(b.rdb) && strings.Contains(server.ClusterNodes(ctx).Val(), "->-")
}

// slotOwners returns the primary of each slot of a Redis Cluster; nil for a single server.
func (b *Backup) slotOwners(ctx context.Context) ([]string, error) {
	if !redisx.Clustered(b.rdb) {
		return nil, nil
	}
	ctx, cancel := context.WithTimeout(ctx, b.o.Budget)
	defer cancel()
	ranges, err := b.rdb.ClusterSlots(ctx).Result()
	if err != nil {
		return nil, redisx.Unavailable("read the slots", err)
	}
	owners := make([]string, redisx.Slots)
	for _, r := range ranges {
		for slot := r.Start; slot <= r.End && len(r.Nodes) > 0; slot++ {
			owners[slot] = r.Nodes[0].ID + " " + r.Nodes[0].Addr
		}
	}
	if slot := slices.Index(owners, ""); slot >= 0 {
		return nil, fmt.Errorf("slot %d of the Redis Cluster has no primary, so records would be missing", slot)
	}
	return owners, nil
}

// exporter is the state of one export.
type exporter struct {
	*Backup
	Exported
	out      *bufio.Writer
	line     bytes.Buffer
	progress Progress

	workspaceKeys map[string]bool // of recipients.WorkspacesFamily, which have been exported
	users         map[string]bool // who has a userRecord
}

// scan exports what one server has. It looks at all keys, because one pass then serves every kind.
func (e *exporter) scan(ctx context.Context, server redisx.Commands) error {
	for cursor := uint64(0); ; {
		step, cancel := context.WithTimeout(ctx, e.o.Budget)
		keys, next, err := redisx.Scan(step, server, cursor, "", batch)
		if cancel(); err != nil {
			return redisx.Unavailable("list keys", err)
		}
		wanted := e.withWorkspaceKeys(keys)
		for _, k := range e.kinds {
			if err := e.exportKind(ctx, k, wanted); err != nil {
				return err
			}
		}
		if e.ForRepair {
			if err := e.exportForRepair(ctx, keys); err != nil {
				return err
			}
		}
		e.progress.Done += int64(len(keys))
		e.o.Progress(e.progress)
		if cursor = next; cursor == 0 {
			return nil
		}
	}
}

func (e *exporter) exportKind(ctx context.Context, k kind, keys []string) error {
	keys = slices.DeleteFunc(slices.Clone(keys), func(key string) bool { _, ok := k.owner(key); return !ok })
	types := make([]*redis.StatusCmd, len(keys))
	step, cancel := context.WithTimeout(ctx, e.o.Budget)
	redisx.PipelineEach(step, e.rdb, keys, func(p redisx.Pipeline, i int) { types[i] = p.Type(step, keys[i]) })
	cancel()
	var owners []string
	keyOf := map[string]string{}
	for i, key := range keys {
		if k.name == typeWorkspacePreferences && types[i].Val() != "none" {
			e.workspaceKeys[key] = true
		}

		switch found, err := types[i].Result(); {
		case err != nil:
			return redisx.Unavailable("check keys", err)
		case found == string(k.family.Type):
			owner, _ := k.owner(key)
			owners, keyOf[owner] = append(owners, owner), key
		case found != "none":
			e.skip(k, key, fmt.Errorf("the key is a %s, not a %s", found, k.family.Type))
		}
	}
	if owners == nil {
		return nil
	}
	return k.export(ctx, owners, func(owner string, record any) error { return e.write(k, keyOf[owner], record) })
}

// write writes a record of a key, or notes that it is damaged.
func (e *exporter) write(k kind, key string, record any) error {
	if err := e.encode(k, record); err != nil {
		e.skip(k, key, err)
		return nil
	}
	e.Summary[k.name]++
	if e.progress.Records++; e.progress.Records%batch == 0 {
		e.o.Progress(e.progress)
	}
	_, err := e.out.Write(e.line.Bytes())
	return err
}

// encode puts a record into e.line. It fails if an import would reject that, and with it the whole file.
func (e *exporter) encode(k kind, record any) error {
	if err, unreadable := record.(error); unreadable {
		return err
	}
	e.line.Reset()
	encoder := json.NewEncoder(&e.line)
	encoder.SetEscapeHTML(false)
	if err := encoder.Encode(record); err != nil {
		return err
	}
	if e.line.Len() >= maxLine {
		return errors.New("it is longer than 1 MiB")
	}
	l := split(e.line.Bytes())
	l.text("type")
	k.parse(l)
	return l.finish()
}

func (e *exporter) skip(k kind, key string, why error) {
	if e.Skipped++; e.Skipped <= maxDamaged {
		owner, _ := k.owner(key)
		e.Damaged = append(e.Damaged, fmt.Sprintf("a damaged %s of %q (key %s): %v", k.noun, owner, key, why))
		e.damagedKeys[key] = true
	}
}
