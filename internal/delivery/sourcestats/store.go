package sourcestats

import (
	"cmp"
	"context"
	"crypto/rand"
	"embed"
	"encoding/json"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/redis/keyschema"
	"herald/internal/redis/redisx"
)

// countsFamily is a hash with one field for each source. The field's name is the workspace, a line feed and the kind,
// and its value is the History as JSON. The field "version" holds a random word that every change replaces.
var countsFamily = keyschema.Declare(keyschema.Family{
	Name: "flows1", Type: keyschema.Hash, Ends: keyschema.AfterTime, Life: Kept, Housekeeping: true,
	Doc: "the recipients of the largest sources over the last day, for `GET /sending`; safe to delete",
})

//go:embed save.lua
var luaFiles embed.FS

var (
	lua = &redisx.Lua{Name: "flows", Files: luaFiles, Defaults: redisx.Settings{"KEPT": Kept.Milliseconds()}}

	saveScript = lua.Script("eval", "save.lua")

	errBusy = errors.New("other nodes keep changing them")
)

type store struct {
	rdb    redisx.Commands
	key    string
	budget time.Duration
}

type snapshot struct {
	counts  Counts
	version string
	now     int64
}

func (s store) read(ctx context.Context) (snapshot, error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	var fields *redis.MapStringStringCmd
	var now *redis.TimeCmd

	redisx.PipelineEach(ctx, s.rdb, []string{s.key}, func(p redisx.Pipeline, _ int) {
		fields = p.HGetAll(ctx, s.key)
		now = p.Time(ctx)
	})
	if err := fields.Err(); err != nil {
		return snapshot{}, redisx.Unavailable("read the recent sources", err)
	}

	found := snapshot{counts: Counts{}, version: fields.Val()["version"], now: cmp.Or(now.Val(), time.Now()).UnixMilli()}
	for field, value := range fields.Val() {
		if source, isSource := parseField(field); isSource {
			var history History
			_ = json.Unmarshal([]byte(value), &history) // a damaged history counts as empty
			found.counts[source] = history
		}
	}

	return found, nil
}

// add merges counts into the stored counts, using optimistic locking.
func (s store) add(ctx context.Context, counts Counts) (all Counts, now int64, _ error) {
	const attempts = 5

	for range attempts {
		stored, err := s.read(ctx)
		if err != nil {
			return nil, 0, err
		}

		all = maps.Clone(stored.counts)
		all.add(counts)
		all = all.pruned(stored.now)

		args := []any{stored.version, rand.Text()}
		for source := range stored.counts {
			if all[source] == nil {
				args = append(args, source.field(), "")
			}
		}
		for source, history := range all {
			if !slices.Equal(history, stored.counts[source]) {
				text, _ := json.Marshal(history) // numbers always encode
				args = append(args, source.field(), text)
			}
		}

		if saved, err := s.write(ctx, args); saved || err != nil {
			return all, stored.now, err
		}
	}

	return nil, 0, redisx.Unavailable("store the recent sources", errBusy)
}

// field returns the source's name in the hash. That of a sum has no line break, so release 0.14.0 skips it.
func (f Source) field() string {
	if f.Workspace == OtherWorkspaces {
		return OtherWorkspaces + f.Kind
	}

	return f.Workspace + "\n" + f.Kind
}

func parseField(field string) (_ Source, isSource bool) {
	if kind, isSum := strings.CutPrefix(field, OtherWorkspaces); isSum {
		return Source{OtherWorkspaces, kind}, true
	}

	workspace, kind, isSource := strings.Cut(field, "\n")

	return Source{workspace, kind}, isSource
}

func (s store) write(ctx context.Context, args []any) (saved bool, _ error) {
	ctx, cancel := context.WithTimeout(ctx, s.budget)
	defer cancel()

	saved, err := saveScript.Run(ctx, s.rdb, []string{s.key}, args...).Bool()
	if err != nil {
		return false, redisx.Unavailable("store the recent sources", err)
	}

	return saved, nil
}
