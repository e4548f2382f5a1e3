package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"time"

	"herald/internal/app"
	"herald/internal/operate/backup"
	"herald/internal/redis/box"
	"herald/internal/redis/rdb"
)

// restoreCommand is `gateway restore`.
type restoreCommand struct {
	File string `arg:"" env:"-" help:"The RDB file to restore, or - to read it from standard input."`

	Resume bool `name:"resume" env:"-" help:"Do not pause sending. Use this if nothing has happened since the backup, as when you move to another server."`
}

// Help implements kong.HelpProvider.
func (restoreCommand) Help() string {
	return `Stop the gateway first, and name its data directory with --data. The command checks the backup before it changes anything, and keeps the data that it replaces.

A restore undoes every change since the backup, including changes to devices, unsubscribes, erasures and logouts. So it pauses all sending, webhooks included, until you run "gateway sending resume". When the command finishes, follow the steps that it prints. They show you how to repair the data first.`
}

func (c restoreCommand) run(cfg *app.Config) int {
	return onDir(cfg, func(ctx context.Context, dir *box.Dir, bar *progressBar) error {
		began := time.Now()
		result := &restored{dir: dir.Path, prefix: cfg.KeyPrefix, paused: !c.Resume}

		err := c.restore(ctx, dir, result, bar)
		bar.clear()
		if err != nil {
			return fmt.Errorf("%w; nothing was restored", err)
		}

		result.print(time.Since(began))
		return nil
	})
}

// restore replaces the directory's data, and fills in the result.
func (c restoreCommand) restore(ctx context.Context, dir *box.Dir, result *restored, bar *progressBar) error {
	source, name, err := c.open()
	if err != nil {
		return err
	}
	defer func() { _ = source.Close() }()

	trial, err := dir.BeginRestore(ctx)
	if busy, ok := errors.AsType[*box.InUseError](err); ok && busy.Holder.Command == box.Serve {
		return fmt.Errorf("%w: stop it first", err)
	}
	if err != nil {
		return err
	}
	defer trial.Close()

	err = trial.Fill(func(w io.Writer) (err error) {
		result.file, err = verify(io.TeeReader(interruptible(ctx, source), w), "checking", bar)
		return err
	})
	if _, invalid := errors.AsType[rdb.FormatError](err); invalid {
		return fmt.Errorf("%s %w", name, err)
	}
	if err != nil {
		return err
	}

	var mark string
	err = trial.Load(ctx, func(socket string) (err error) {
		result.census, err = backup.TakeCensus(ctx, socket, bar.show)
		if err != nil {
			return err
		}
		if result.census.Empty() {
			return fmt.Errorf("%s has no data", name)
		}
		if result.census.Foreign() {
			return fmt.Errorf("%s has only another program's keys: name a file that gateway backup wrote, or a snapshot of Herald's Redis", name)
		}

		result.from = result.census.KeyspaceFor(result.prefix)
		mark, err = result.census.Adopt(ctx, socket, result.from, result.paused)
		return err
	})
	if err := errors.Join(err, ctx.Err()); err != nil {
		return err
	}

	result.source = box.Source{Incomplete: dir.CheckLoss() != nil, RestoredAt: time.Now()}

	result.kept, err = trial.Commit(ctx)
	if err != nil {
		return err
	}

	if result.kept != "" {
		result.source.Name = filepath.Base(result.kept)
		result.chooseSource(ctx, dir, mark)
	}
	trial.NoteSource(result.source)

	return nil
}

// chooseSource examines the replaced data. If that is only an earlier restore that nobody has repaired, the users'
// latest choices are in what that restore has replaced.
func (r *restored) chooseSource(ctx context.Context, dir *box.Dir, mark string) {
	replaced := dir.Replaced(r.sourcePath())
	server, err := replaced.ReachToRead(ctx, "restore", os.TempDir())
	_, refused := errors.AsType[*box.RefusedError](err)
	r.unreadable = refused || errors.Is(err, box.ErrNoData)
	if err != nil {
		return
	}

	earlier, unrepaired := replaced.Source()
	data := backup.Examine(ctx, server.Address, r.from, mark, earlier.RestoredAt)
	server.Close()

	// What is left of incomplete data may have the mark, but lack older opt-outs.
	if r.source.Incomplete || r.again || !unrepaired || (data.Used && (!data.Paused || earlier.Name == "")) {
		r.descends = data.Descends && !r.source.Incomplete
		return
	}

	r.again, r.source.Name, r.source.Incomplete = true, earlier.Name, earlier.Incomplete
	if earlier.Name != "" {
		r.chooseSource(ctx, dir, mark)
	}

	if data.Later && !r.descends && !r.source.Incomplete { // a later backup is the best that there is
		r.source.Name, r.descends, r.unreadable = filepath.Base(r.kept), true, false
	}
}

func (c restoreCommand) open() (_ io.ReadCloser, name string, _ error) {
	if c.File == "-" {
		if onTerminal(os.Stdin) {
			return nil, "", errors.New("name a file, or pipe a backup to standard input")
		}
		return io.NopCloser(os.Stdin), "standard input", nil
	}
	if info, err := os.Stat(c.File); err == nil && info.IsDir() {
		return nil, "", fmt.Errorf("%s is a directory: name an RDB file, which gateway backup makes of a data directory", c.File)
	}
	file, err := os.Open(c.File)
	return file, c.File, err
}

// interruptible returns a reader that fails when ctx ends, even while r blocks.
func interruptible(ctx context.Context, r io.Reader) io.Reader {
	out, in := io.Pipe()
	context.AfterFunc(ctx, func() { in.CloseWithError(ctx.Err()) })
	go func() { // ends with r, or after ctx when r next returns; nobody waits
		_, err := io.Copy(in, r)
		in.CloseWithError(err)
	}()
	return out
}
