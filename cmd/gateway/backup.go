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

	"github.com/redis/go-redis/v9"

	"herald/internal/app"
)

// exportCommand is `gateway export`.
type exportCommand struct {
	File string `arg:"" optional:"" default:"-" env:"-" help:"File to write (default: standard output)."`
}

// importCommand is `gateway import`.
type importCommand struct {
	File string `arg:"" optional:"" default:"-" env:"-" help:"File to read (default: standard input)."`
}

const backupHelp = `Needs REDIS_URL. Run it with the gateway's settings, which "gateway serve --help" lists.`

// Help implements kong.HelpProvider.
func (exportCommand) Help() string { return backupHelp }

// Help implements kong.HelpProvider.
func (importCommand) Help() string { return backupHelp }

func (c exportCommand) run(cfg *app.Config) int {
	showsLines := c.File == "-" && onTerminal(os.Stdout) // a bar would garble them
	return runBackup(cfg, "Exported", !showsLines, func(b *app.Backup) (summary string, err error) {
		if c.File == "-" {
			return b.Export(context.Background(), os.Stdout)
		}
		ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM) // to remove the partial file
		defer stop()
		err = replaceFile(c.File, func(w io.Writer) (err error) { summary, err = b.Export(ctx, w); return err })
		if err != nil && ctx.Err() != nil {
			err = errors.New("interrupted")
		}
		return summary, err
	})
}

func (c importCommand) run(cfg *app.Config) int {
	return runBackup(cfg, "Imported", true, func(b *app.Backup) (string, error) {
		if c.File == "-" {
			if onTerminal(os.Stdin) {
				return "", errors.New("name a file, or pipe an export to standard input")
			}
			return b.Import(context.Background(), os.Stdin)
		}
		file, err := os.Open(c.File)
		if err != nil {
			return "", err
		}
		defer func() { _ = file.Close() }()
		return b.Import(context.Background(), file)
	})
}

// runBackup prints the summary or the error of work on standard error, and returns the exit code.
func runBackup(cfg *app.Config, verb string, withBar bool, work func(*app.Backup) (summary string, _ error)) int {
	redis.SetLogger(redisLog{newLog(cfg)})
	bar := progressBar{to: io.Discard}
	if withBar && onTerminal(os.Stderr) {
		bar.to = os.Stderr
	}
	b, err := app.OpenBackup(cfg, bar.show)
	if err != nil {
		return complain(fmt.Errorf("%s: %w", cfg.Command, err), 2)
	}
	defer b.Close()
	began := time.Now()
	summary, err := work(b)
	if bar.clear(); err != nil {
		return complain(fmt.Errorf("%s: %w", cfg.Command, err), 1)
	}
	fmt.Fprintf(os.Stderr, "%s %s in %.1f s.\n", verb, summary, time.Since(began).Seconds())
	return 0
}

// replaceFile gives a file the content that write produces, and leaves an earlier backup intact if that
// fails. Only the owner can read the new file.
func replaceFile(name string, write func(io.Writer) error) error {
	if info, err := os.Stat(name); err == nil && !info.Mode().IsRegular() { // such as a named pipe
		file, err := os.OpenFile(name, os.O_WRONLY, 0)
		if err != nil {
			return err
		}
		return errors.Join(write(file), file.Close())
	}
	if target, err := filepath.EvalSymlinks(name); err == nil {
		name = target
	}
	file, err := os.CreateTemp(filepath.Dir(name), filepath.Base(name)+".partial-")
	if err != nil {
		return err
	}
	if err = errors.Join(write(file), file.Sync(), file.Close()); err == nil {
		err = os.Rename(file.Name(), name)
	}
	if err != nil {
		_ = os.Remove(file.Name())
	}
	return err
}
