package main

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"syscall"
	"time"

	"github.com/redis/go-redis/v9"

	"herald/internal/app"
	"herald/internal/app/commands"
	"herald/internal/operate/backup"
	"herald/internal/redis/box"
)

// Backups and exports are readable only by their owner. A backup follows a symbolic link, and if root writes it
// into a directory of the data's owner, it belongs to that owner. A backup inside the data directory gets a
// warning; checkTarget says which files neither command replaces. An import waits for HERALD_WAIT_REPLICAS, stores
// what the API only warns of, and prints the first ten warnings.
//
// Limit: A backup may have to wait while Redis compacts its file or sends another backup. Without a running
// gateway, it waits up to 30 s for another command that uses the directory.
//
// Limit: Some commands need room in TMPDIR. An import copies a pipe there to validate it. If it cannot, records
// before a bad line may be imported, and the error says so. A backup or export from a read-only or completely
// full disk loads a temporary copy there. A backup can also put it beside its file.
//
// Limit: An interrupted command must be run again. A backup or export leaves the earlier file, also if Redis
// restarts meanwhile, and the next backup removes the partial one. A restore leaves either the old data or the new.
// If the directory had none, a gateway refuses to start there until you repeat it.

// exportCommand is `gateway export`.
type exportCommand struct {
	File string `arg:"" optional:"" default:"-" env:"-" help:"The file to write. Without it, the export goes to standard output."`

	Repair bool `name:"repair" env:"-" help:"Add what \"gateway import --repair\" needs after a restore: suppressions, devices, sessions, logouts, the list of users, and the list of pending messages."`
}

// importCommand is `gateway import`.
type importCommand struct {
	File string `arg:"" optional:"" default:"-" env:"-" help:"The file to read. Without it, the command reads standard input."`

	DryRun bool `name:"dry-run" env:"-" help:"Check the file without storing anything. This prints what would be imported and left out, how much memory it needs, any warnings, and a few rows as the inbox would show them. The exit code is 1 if the real import would stop."`
	Repair bool `name:"repair" env:"-" help:"After a restore, make users' preferences, mutes, contacts, topics, devices and logins exactly what they are in the file, and erase the users whom it lacks. This also replaces what users have set themselves. Pending messages that the file lacks are listed as failed instead of being sent, and scheduled notifications that it lacks are dropped. Write the file with \"gateway export --repair\", from the data that the restore has replaced. Without --data, this also pauses sending."`

	KeepScheduled bool `name:"keep-scheduled" env:"-" help:"With --repair, keep the scheduled notifications and broadcasts that the file lacks. Use this if the restore is meant to bring them back. Those that have gone out since the backup then go out again."`
}

const backupHelp = `The command needs REDIS_URL or --data. Run it with the same settings as the gateway, which "gateway serve --help" lists.`

// Help implements kong.HelpProvider.
func (exportCommand) Help() string { return notExported + "\n\n" + backupHelp }

const notExported = `An export leaves out inboxes, pending and scheduled messages, broadcasts, sessions, mobile devices, push subscriptions, ` +
	`the Web Push key, idempotency keys and the retention. To keep everything, use "gateway backup" if you have a data directory, and otherwise ` +
	`save the RDB file of each Redis primary. To move everything to a Cluster, see docs/cluster.md.`

// Help implements kong.HelpProvider.
func (importCommand) Help() string { return importHelp + "\n\n" + backupHelp }

const importHelp = `Use this command to load a file that "gateway export" wrote, or to bring your existing notifications into Herald. For notifications, put one on each line, with each user's oldest first:

  {"type":"notification","userId":"ana","sentAt":"2026-11-03T09:15:00Z","message":{"title":"Hi"}}

The message should have a "title" or a "text", and can have a "url". Next to "message", a line can have "kind", "workspace", "about", "ref", "read" and "archived".

Import old notifications before you publish new ones. Start with --dry-run, because a second import cannot correct rows that are already stored:

  gateway import --dry-run --data /var/lib/herald notifications.jsonl

Rows that are older than the retention period are left out. An import can raise the deployment's retention and history length, but it never lowers them. If an import stops partway, run it again. Nothing is stored twice.`

func (c exportCommand) run(cfg *app.Config) int {
	showsLines := c.File == "-" && onTerminal(os.Stdout) // a bar would garble them
	var warnings []string
	code := runBackup(cfg, "Exported", !showsLines, func(b *commands.Backup, _ *progressBar) (string, error) {
		if c.Repair {
			b.ForRepair()
		}

		written, kept, err := c.export(b)
		for _, record := range written.Damaged {
			warnings = append(warnings, "left out "+record)
		}
		if more := written.Skipped - len(written.Damaged); more > 0 {
			warnings = append(warnings, fmt.Sprintf("left out %d more damaged records", more))
		}
		if kept != "" {
			warnings = append(warnings, kept)
		}
		if err == nil && len(written.Summary) == 0 {
			warnings = append(warnings, "the export is empty: if you expected records, check REDIS_URL or --data, and HERALD_KEY_PREFIX")
		}
		return b.Describe(written.Summary), err
	})
	if code == 0 && !c.Repair {
		warnings = append(warnings, notExported)
	}
	for _, w := range warnings {
		note("gateway: warning: %s", w)
	}
	return code
}

// export writes the file. kept says where the earlier one is now, if that has records that would be missed.
func (c exportCommand) export(b *commands.Backup) (written backup.Exported, kept string, err error) {
	if c.File == "-" {
		if err := checkStdout(); err != nil {
			return written, "", err
		}
		written, err = b.Export(context.Background(), os.Stdout)
		return written, "", err
	}
	if _, err := checkTarget(c.File, exportFile); err != nil {
		return written, "", err
	}
	ctx, stop := signal.NotifyContext(context.Background(), os.Interrupt, syscall.SIGTERM) // to remove the partial file
	defer stop()
	err = replaceFile(c.File, func(w io.Writer) (err error) {
		if written, err = b.Export(ctx, w); err == nil {
			kept, err = keepEarlier(c.File, func(earlier io.Reader) (string, error) {
				missing, err := b.Compare(ctx, written, earlier)
				return lacking("export", missing), err
			})
		}
		return err
	})
	if err != nil && ctx.Err() != nil {
		err = errors.New("interrupted")
	}
	return written, kept, err
}

// checkStdout fails if an export would be appended to a file that could not be used afterwards.
func checkStdout() error {
	info, err := os.Stdout.Stat()
	if err != nil || !info.Mode().IsRegular() || info.Size() == 0 {
		return nil
	}

	switch {
	case endsAnExport(os.Stdout, info.Size()):
		return errors.New("standard output already has an export, and with a second one it could not be imported: name the file instead of using >>")
	case kindOf(fmt.Sprint("/dev/fd/", os.Stdout.Fd())) == backupFile:
		return errors.New("standard output already has a backup, and with an export after it, it could not be restored: use another file")
	}

	return nil
}

// endsAnExport reports whether the last line of a file that is open for writing ends an export. It is false on
// systems that cannot open it again.
func endsAnExport(file *os.File, size int64) bool {
	again, err := os.Open(fmt.Sprint("/dev/fd/", file.Fd()))
	if err != nil {
		return false
	}
	defer func() { _ = again.Close() }()
	tail := make([]byte, min(size, 1024))
	n, _ := again.ReadAt(tail, size-int64(len(tail)))
	return bytes.Contains(tail[:n], []byte(`{"type":"end"`))
}

// start runs the command, and reaches the Redis of --data for it.
func (c importCommand) start(cfg *app.Config) int {
	if !c.DryRun || cfg.Data == "" {
		return withData(cfg, true, c.run)
	}

	bar := newProgressBar()
	release, err := commands.ReachDataForDryRun(context.Background(), cfg, bar.showLoadingText)
	bar.clear()
	if err != nil {
		return complain(fmt.Errorf("%s: %w", cfg.Command, err), exitCode(err))
	}
	defer release()

	return c.run(cfg)
}

func (c importCommand) run(cfg *app.Config) int {
	verb := "Imported"
	if c.DryRun {
		verb = "Stored nothing. Checked"
	}

	code := runBackup(cfg, verb, true, func(b *commands.Backup, bar *progressBar) (string, error) {
		file, err := c.open()
		if err != nil {
			return "", err
		}
		defer func() { _ = file.Close() }()

		if c.Repair {
			return b.Repair(context.Background(), file, commands.RepairOptions{DryRun: c.DryRun, KeepScheduled: c.KeepScheduled})
		}
		if !c.DryRun {
			return b.Import(context.Background(), file)
		}

		report, err := b.DryRun(context.Background(), file)
		bar.clear()
		for _, line := range report {
			fmt.Println(printable(line))
		}

		return "the file", err
	})
	if code == 0 && !c.DryRun && cfg.Data != "" {
		box.ForgetSource(cfg.Data)
	}

	return code
}

func (c importCommand) open() (*os.File, error) {
	switch {
	case c.File != "-":
		return os.Open(c.File)
	case onTerminal(os.Stdin):
		return nil, errors.New("name a file, or pipe an export to standard input")
	}

	return os.Stdin, nil
}

// runBackup prints the summary or the error of work on standard error, and returns the exit code.
func runBackup(cfg *app.Config, verb string, withBar bool, work func(*commands.Backup, *progressBar) (summary string, _ error)) int {
	redis.SetLogger(redisLog{newLog(cfg)})
	bar := newProgressBar()
	if !withBar {
		bar.to = io.Discard
	}

	show := bar.show
	if cfg.Command == "import" && !onTerminal(os.Stderr) {
		show = logProgress
	}

	b, err := commands.OpenBackup(cfg, show)
	if err != nil {
		return complain(fmt.Errorf("%s: %w", cfg.Command, err), 2)
	}
	defer b.Close()

	b.Warn = func(text string) {
		bar.clear()
		note("gateway: warning: %s", text)
	}

	began := time.Now()
	summary, err := work(b, bar)
	bar.clear()
	if err != nil {
		return complain(fmt.Errorf("%s: %w", cfg.Command, err), 1)
	}
	fmt.Fprintf(os.Stderr, "%s %s in %.1f s.\n", verb, summary, time.Since(began).Seconds())
	for _, sentence := range b.LeftOut() {
		note("%s", sentence)
	}
	note("Used %s.", storeName(cfg.RedisName(), cfg.KeyPrefix))
	return 0
}
