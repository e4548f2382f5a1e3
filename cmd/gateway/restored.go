package main

import (
	"fmt"
	"os"
	"path/filepath"
	"time"

	"herald/internal/operate/backup"
	"herald/internal/redis/box"
	"herald/internal/redis/rdb"
	"herald/internal/redis/redisx"
)

// Limit: A browser page that stays open during a restore may not notice it, if the restore only undid edits, or only
// undid removals of read inbox items. The page shows the restored items after a reload.

// restored holds the facts that the operator is told after a restore.
type restored struct {
	dir    string
	prefix string // this command's HERALD_KEY_PREFIX
	file   rdb.File
	census *backup.Census
	from   redisx.Keyspace // the database and key prefix of the data in the file
	kept   string          // the directory with the replaced data, or ""
	source box.Source      // the data to repair from

	paused     bool // the restore has paused sending
	again      bool // kept has only an unrepaired restore
	unreadable bool // the source cannot be loaded
	descends   bool // the source is complete, and descends from the backup
}

const undone = `Everything since %s is undone:
  - Devices: a phone or browser that has changed hands gets its former user's push
    notifications again, and newer devices get none, until they register again.
  - Unsubscribes, other preferences, addresses and topic memberships are as they were then.
  - Erasures: erased users are back.
  - Logouts: revoked sessions are valid again. Newer sessions are gone.
  - Newer notifications, recalls, idempotency keys and changes to the read state are gone.
    Clients that have seen newer ids get a gap.
`

const nextSteps = `
%s
%s
  1. %s
  2. Start the gateway. On a staging copy, always set HERALD_SENDING=paused, and stop here.
`

const (
	isPaused  = "Sending is paused, webhooks included. Repair the data before you resume:"
	notPaused = "Sending is not paused. If anything has happened since the backup, repair the data first:"

	repeatStep = `  3. Before you resume, use your app's records to repeat what has happened since the backup:
     unsubscribes, mutes, pauses, bounces and changed addresses, erasures (DELETE /users/<id>),
     logouts, and removals of contacts, devices and topic members. Otherwise users get messages
     that they have turned off. See docs/backups.md, also if you have no such records.
`
	resumeStep = "  %d. Resume sending on the dashboard, or run: %s sending resume\n"
)

const somePending = `Pending: %s.
What is pending may have gone out since the backup. Without --repair, it would be sent again.`

const nonePending = "Pending: nothing."

// The advice for recovering users' choices from the data that the restore has replaced. It tells the operator to export
// to a file and then import that file, before starting the gateway, because the machine may not have enough memory to
// run two Redis servers at once.
const (
	repairFromReplaced = `Before you start the gateway, bring back users' choices, devices, logouts and erasures:
       %[1]s export --repair %[2]s %[4]s && %[1]s import --repair %[3]s %[4]s
     This also stops the messages and scheduled notifications that have been sent or canceled
     since. If you are restoring to get scheduled ones back, add --keep-scheduled to the import.
     If you are restoring to undo a change to users, leave out both --repair flags: the import
     then removes nothing. On a staging copy, skip this step.`

	importReplaced = `Before you start the gateway, add the preferences, contacts and memberships of the replaced data:
       %[1]s export %[2]s %[4]s && %[1]s import %[3]s %[4]s
     This removes nothing. Skip it on a staging copy, or if the replaced data is wrong.
     `
)

// The reasons for importReplaced.
const (
	sourceIncomplete = `The replaced data is incomplete, because its files were cut short or removed. It lacks
     the users' latest choices, so step 3 is needed.`

	sourceUnrelated = `The replaced data is not known to descend from the backup, so the users' choices since the
     backup are probably not in it, and step 3 is needed. If it is from a new gateway, as after
     a dead disk, expect a warning that the export is empty.`
)

const withoutReplaced = `No replaced data has the users' choices since the backup, so step 3 is needed. Import an
     export first, but only if it is newer than the backup.`

const restoredAgain = `The replaced data was itself restored and never repaired, so step 1 prefers what that restore
replaced. If a gateway ran in between, repeat what users chose in that time.`

func (r *restored) sourcePath() string { return filepath.Join(r.dir, r.source.Name) }

func (r *restored) print(took time.Duration) {
	counts := r.census.Keyspaces[r.from]
	note("Restored %s in %.1f s.", backup.Contents{Size: r.file.Size, Keys: r.census.Keys, Counts: counts}, took.Seconds())

	since := "the backup"
	if !r.file.Created.IsZero() {
		since += r.file.Created.UTC().Format(" of 2006-01-02 15:04:05 UTC")
	}
	fmt.Fprintf(os.Stderr, undone, since)

	pending := nonePending
	if list := counts.Pending(); list != backup.NothingPending {
		pending = fmt.Sprintf(somePending, list)
	}

	program := invocation(os.Args[0])
	r.printSteps(program, pending)

	if r.again {
		note(restoredAgain)
	}

	switch {
	case r.kept == "":
		note("%s had no data. If you meant to replace a gateway's data, check --data.", r.dir)
	case r.unreadable && !r.again:
		note("The earlier data cannot be loaded. Its files are kept in %s until you delete them.", r.kept)
	default:
		note("The earlier data is kept in %s until you delete it. To go back:", r.kept)
		note("  %[1]s backup --data %[2]s - | %[1]s restore --resume --data %[3]s -", program, box.ShellWord(r.kept), box.ShellWord(r.dir))
	}

	r.printWarnings()
}

func (r *restored) printSteps(program, pending string) {
	state, advice := notPaused, importReplaced+sourceUnrelated
	if r.paused {
		state = isPaused
	}
	if r.descends {
		advice = repairFromReplaced
	} else if r.source.Incomplete {
		advice = importReplaced + sourceIncomplete
	}

	repair := withoutReplaced
	if r.source.Name != "" && !r.unreadable {
		repair = fmt.Sprintf(advice, program, r.flags(r.sourcePath()), r.flags(r.dir), box.ShellWord(filepath.Join(r.sourcePath(), "export.jsonl")))
	}
	fmt.Fprintf(os.Stderr, nextSteps, pending, state, repair)

	last := 3
	if !r.descends || (r.again && r.source.Name == filepath.Base(r.kept)) {
		fmt.Fprint(os.Stderr, repeatStep)
		last++
	}
	if r.paused {
		fmt.Fprintf(os.Stderr, resumeStep, last, program)
	}
	fmt.Fprintln(os.Stderr)
}

// flags returns the --data and --key-prefix flags for a suggested command that works on the data in dir. It takes the
// key prefix from the backup, because the operator's shell may lack the gateway's settings.
func (r *restored) flags(dir string) string {
	flags := "--data " + box.ShellWord(dir)
	if r.from.Prefix != "" || r.prefix != "" {
		flags += " --key-prefix=" + box.ShellWord(r.from.Prefix)
	}

	return flags
}

func (r *restored) printWarnings() {
	if r.from.Prefix != r.prefix {
		note("gateway: warning: a gateway sees this data only with HERALD_KEY_PREFIX=%s", box.ShellWord(r.from.Prefix))
	}

	for keys := range r.census.Keyspaces {
		if keys.DB != r.from.DB {
			note("gateway: warning: the file has gateways' data in several databases, and only that of database %d is used", r.from.DB)
			return
		}
	}
}
