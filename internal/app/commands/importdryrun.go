package commands

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"

	"herald/internal/app"
	"herald/internal/operate/backup"
	"herald/internal/redis/box"
	"herald/internal/redis/redisinfo"
	"herald/internal/redis/redisx"
)

// DryRun returns lines that say what Import would do, and writes nothing to Redis. It fails if Import would fail. If
// the file is valid but does not fit into memory, DryRun returns both the lines and the error.
func (b *Backup) DryRun(ctx context.Context, r io.Reader) ([]string, error) {
	b.warnings = nil

	plan, err := b.data.DryRun(ctx, r)
	if err != nil {
		return nil, err
	}
	b.warn(b.data.Warnings()...)

	spreadOtherBytes(plan)

	memory, err := b.describeMemory(ctx, plan)
	if err != nil {
		return nil, err
	}

	lines := []string{"Would import " + b.data.Describe(plan.Records) + "."}
	lines = append(lines, plan.LeftOut...)
	lines = append(lines, fmt.Sprintf("Retention: %s, and %d notifications per user.", spellImportRetention(b.policy), b.policy.Length))
	lines = append(lines, memory...)
	if len(plan.Preview) > 0 {
		lines = append(lines, "", "The inbox would show, for example:")
		lines = append(lines, plan.Preview...)
		lines = append(lines, "")
	}

	return lines, b.admit(ctx, plan)
}

// spreadOtherBytes divides the size of the records that are not notifications evenly among the Redis primaries in
// plan.Growth. A real import has already stored those records when it checks the memory, so a dry run must add them to
// reach the same result.
func spreadOtherBytes(plan *backup.Plan) {
	if len(plan.Growth) == 0 {
		return
	}

	for i := range plan.Growth {
		plan.Growth[i].Bytes += plan.OtherBytes / int64(len(plan.Growth))
	}
	plan.OtherBytes = 0
}

func (b *Backup) describeMemory(ctx context.Context, plan *backup.Plan) ([]string, error) {
	total := plan.OtherBytes
	var rooms []string

	for _, growth := range plan.Growth {
		total += growth.Bytes

		room, err := b.roomFor(ctx, growth)
		switch {
		case err != nil:
			return nil, err
		case room.data == 0: // the server does not report its memory
		case redisx.Clustered(b.rdb):
			rooms = append(rooms, fmt.Sprintf("On %s, %v.", redisx.Addr(growth.Primary), room))
		default:
			rooms = append(rooms, room.String()+".")
		}
	}

	return append([]string{"Memory needed: about " + redisinfo.Bytes(total) + "."}, rooms...), nil
}

// ReachDataForDryRun is like app.Config.ReachData, but avoids creating data in an empty data directory. Instead it
// starts Redis in a temporary directory with the same settings. Only if TMPDIR is not writable does it use the empty
// data directory. The caller must call release.
func ReachDataForDryRun(ctx context.Context, c *app.Config, changed func(box.State)) (release func(), _ error) {
	server, err := c.ReachData(ctx, false, changed)
	if err == nil {
		return server.Close, nil
	}
	if !errors.Is(err, box.ErrNoData) {
		return nil, err
	}

	standIn, err := os.MkdirTemp("", "herald-dry-run-")
	// In a container, the data directory may be the only writable place, so use it after all.
	if err != nil {
		server, err = c.ReachData(ctx, true, changed)
		if err != nil {
			return nil, err
		}

		return server.Close, nil
	}

	server, err = reachStandIn(ctx, c, standIn)
	if err != nil {
		_ = os.RemoveAll(standIn)
		return nil, err
	}

	return func() {
		server.Close()
		_ = os.RemoveAll(standIn)
	}, nil
}

func reachStandIn(ctx context.Context, c *app.Config, standIn string) (*box.Server, error) {
	dir := c.Data

	settings, err := os.ReadFile(filepath.Join(dir, box.OverrideFile))
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		return nil, err
	}
	if err := os.WriteFile(filepath.Join(standIn, box.OverrideFile), settings, 0o600); err != nil {
		return nil, err
	}

	c.Data = standIn
	defer func() { c.Data = dir }() // so that messages name the operator's directory

	return c.ReachData(ctx, true, nil)
}
