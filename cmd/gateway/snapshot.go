package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"path/filepath"
	"syscall"
	"time"

	"herald/internal/app"
	"herald/internal/operate/backup"
	"herald/internal/redis/box"
	"herald/internal/redis/rdb"
)

// backupCommand is `gateway backup`.
type backupCommand struct {
	File string `arg:"" env:"-" help:"The RDB file to write, or - to write to standard output."`
}

// Help implements kong.HelpProvider.
func (backupCommand) Help() string {
	return `The command writes all data in the directory that you name with --data. You can run it while the gateway is running. If the file already exists, it is replaced only once the new backup is complete.`
}

// onDir runs backup or restore, and returns the exit code. A signal ends ctx, so that work can clean up.
func onDir(cfg *app.Config, work func(context.Context, *box.Dir, *progressBar) error) int {
	if cfg.Data == "" {
		return complain(fmt.Errorf("%s needs --data DIR or HERALD_DATA; for the Redis of REDIS_URL, use redis-cli --rdb and see docs/redis.md, or use export and import", cfg.Command), 2)
	}
	ctx, stop := untilSignal()
	defer stop()
	signal.Ignore(syscall.SIGPIPE) // the write fails instead

	bar := newProgressBar()
	dir, err := cfg.DataDir(nil, bar.showLoading)
	if err == nil {
		err = work(ctx, dir, bar)
	}
	bar.clear()

	if err == nil {
		return 0
	}
	if ctx.Err() != nil {
		err = errors.New("interrupted; nothing was changed")
	}
	return complain(fmt.Errorf("%s: %w", cfg.Command, err), exitCode(err))
}

func (c backupCommand) run(ctx context.Context, dir *box.Dir, bar *progressBar) error {
	began := time.Now()
	path, err := c.checkFile()
	if err != nil {
		return err
	}

	saved, kept, err := c.write(ctx, dir, path, bar)
	bar.clear()
	if errors.Is(err, errNothingYet) {
		noteNothingYet(dir, path)
		return nil
	}
	if err != nil {
		return err
	}

	note("Backed up %s in %.1f s.", saved, time.Since(began).Seconds())
	if kept != "" {
		note("gateway: warning: %s", kept)
	}
	if c.discards() {
		note("gateway: warning: it went to %s, so it does not count as the last backup", os.DevNull)
		return nil
	}

	if err := dir.RecordBackup(); err != nil {
		note("gateway: warning: the dashboard and doctor will not know of this backup: %v", err)
	}
	if path == "" {
		return nil
	}

	removeOrphanedCounts(filepath.Dir(path))
	if err := writeCounts(dir, path, saved); err != nil {
		note("gateway: warning: the counts were not saved, so the next backup will keep this file: %v", err)
	}
	if inside, _ := dir.Contains(path); inside {
		note("gateway: warning: %s is inside the data directory, and would be lost with it: copy it elsewhere", c.File)
	}
	return nil
}

// discards reports whether the backup goes to the null device, by any name or through standard output.
func (c backupCommand) discards() bool {
	target, err := os.Stat(c.File)
	if c.File == "-" {
		target, err = os.Stdout.Stat()
	}
	null, nullErr := os.Stat(os.DevNull)

	return err == nil && nullErr == nil && os.SameFile(target, null)
}

// errNothingYet means that a running gateway has stored nothing. Unlike without a gateway, the path is then right.
var errNothingYet = errors.New("nothing to back up yet")

func noteNothingYet(dir *box.Dir, path string) {
	note("There is nothing to back up yet: the gateway on %s has stored no data. Nothing was written.", dir.Path)

	if info, err := os.Stat(path); err == nil && info.Size() > 0 {
		note("gateway: warning: the earlier %s is unchanged; if the gateway should have that data, restore it", path)
	}
}

// write makes the backup. kept says where the earlier file at path is now, if it was kept.
func (c backupCommand) write(ctx context.Context, dir *box.Dir, path string, bar *progressBar) (saved backup.Contents, kept string, _ error) {
	server, err := dir.ReachToRead(ctx, "backup", os.TempDir(), filepath.Dir(c.File))
	if err != nil {
		return saved, "", err
	}
	defer server.Close()

	census, err := backup.TakeCensus(ctx, server.Address, bar.show)
	if err != nil {
		return saved, "", err
	}
	if census.Empty() && server.Holder.Command == box.Serve {
		return saved, "", errNothingYet
	}
	if census.Empty() {
		return saved, "", fmt.Errorf("%s %w, only a gateway's own keys: check the path; nothing was written", dir.Path, box.ErrNoData)
	}

	_ = census.Mark(ctx, server.Address) // a backup without a mark of its own is better than none

	if c.File == "-" {
		saved, err = save(ctx, server, census, os.Stdout, bar)
		return saved, "", err
	}

	err = replaceFile(c.File, func(w io.Writer) (err error) {
		giveToOwner(dir, w)
		saved, err = save(ctx, server, census, w, bar)
		server.Close() // a gateway may be waiting for the directory
		if err != nil {
			return err
		}

		kept, err = keepEarlier(c.File, func(earlier io.Reader) (string, error) {
			return reasonToKeep(ctx, saved, path, earlier, bar)
		})
		return err
	})
	return saved, kept, err
}

// giveToOwner calls GiveBackup if w is a regular file.
func giveToOwner(dir *box.Dir, w io.Writer) {
	file, ok := w.(*os.File)
	if !ok {
		return
	}

	if info, err := file.Stat(); err == nil && info.Mode().IsRegular() {
		_ = dir.GiveBackup(file) // a backup that root owns is better than none
	}
}

// checkFile rejects a place where no backup belongs, before the data is loaded. path is the file's
// destination, or "" for a stream.
func (c backupCommand) checkFile() (path string, _ error) {
	if c.File == "-" {
		if onTerminal(os.Stdout) {
			return "", errors.New("name a file, or pipe standard output")
		}
		if info, err := os.Stdout.Stat(); err == nil && info.Mode().IsRegular() && info.Size() > 0 {
			return "", errors.New("standard output is a file that is not empty, so it could not be restored: name the file instead of using >>")
		}
		return "", nil
	}
	return checkTarget(c.File, backupFile)
}

// save writes a snapshot and verifies it.
func save(ctx context.Context, server *box.Server, census *backup.Census, w io.Writer, bar *progressBar) (backup.Contents, error) {
	bar.show(backup.Progress{Phase: "waiting for Redis"})
	snapshot, err := server.Snapshot(ctx)
	if err != nil {
		return backup.Contents{}, err
	}
	defer func() { _ = snapshot.Close() }()

	file, err := verify(io.TeeReader(snapshot, w), "saving", bar)
	if _, invalid := errors.AsType[rdb.FormatError](err); invalid {
		err = fmt.Errorf("the snapshot from Redis %w", err)
	}

	return backup.Contents{Size: file.Size, Checksum: file.Checksum, Keys: census.Keys, Counts: census.Counts(0)}, err
}

// verify is rdb.Verify as a phase of the progress bar.
func verify(r io.Reader, phase string, bar *progressBar) (rdb.File, error) {
	return rdb.Verify(r, func(bytes int64) {
		bar.show(backup.Progress{Phase: phase, Done: bytes})
	})
}
