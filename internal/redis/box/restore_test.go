package box

import (
	"bytes"
	"io"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"herald/internal/redis/rdb"
)

// snapshotOf returns the RDB file of a server that has run these commands.
func snapshotOf(t *testing.T, commands ...string) []byte {
	d := open(t, t.TempDir(), "redis-server")
	run(t, d, commands...)
	s := must(d.ReachToRead(t.Context(), "backup"))
	defer s.Close()
	r := must(s.Snapshot(t.Context()))
	defer r.Close()
	return must(io.ReadAll(r))
}

func loaded(t *testing.T, d *Dir, file []byte) *Trial {
	trial := must(d.BeginRestore(t.Context()))
	check(trial.Fill(copying(bytes.NewReader(file))))
	check(trial.Load(t.Context(), func(string) error { return nil }))
	return trial
}

func TestSnapshotsWaitForARewriteAndForEachOther(t *testing.T) {
	eachServer(t, func(t *testing.T, d *Dir) {
		s := supervise(t, d)
		for _, command := range []string{"SET k v", "CONFIG SET rdb-key-save-delay 300000", "BGREWRITEAOF"} {
			must(ask(s.Address, strings.Fields(command)...))
		}
		first, second := must(s.Snapshot(t.Context())), must(s.Snapshot(t.Context()))
		for _, r := range []io.ReadCloser{first, second} {
			file := must(io.ReadAll(r))
			if _, err := rdb.Verify(bytes.NewReader(file), func(int64) {}); err != nil || !bytes.Contains(file, []byte("\x01k\x01v")) {
				t.Errorf("%q, %v", file, err)
			}
			check(r.Close())
		}
	})
}

func TestARestoreThatIsKilledLeavesTheOldDataOrTheNew(t *testing.T) {
	file := snapshotOf(t, "SET k new")
	for renames, want := range []string{"old", "new", "new"} {
		d := open(t, t.TempDir(), "redis-server")
		run(t, d, "SET k old")
		trial := loaded(t, d, file)
		if renames > 0 {
			check(os.Rename(trial.own.Store(), d.pendingPath()))
		}
		if renames > 1 {
			must(trial.real.setAside())
		}
		trial.real.Close() // all that the end of a process does
		s := must(d.Reach(t.Context(), "export", false))
		got := must(ask(s.Address, "GET", "k"))
		s.Close()
		kept := must(filepath.Glob(filepath.Join(d.Path, "replaced-*")))
		if got != want || len(kept) != min(renames, 1) || len(entries(d.Path)) != 2+len(kept) { // with the store and the inventory
			t.Errorf("after %d renames: k is %q, and there are %q", renames, got, entries(d.Path))
		} else if len(kept) > 0 && run(t, open(t, kept[0], "redis-server"), "GET k") != "old" {
			t.Errorf("after %d renames: the old data is lost", renames)
		}
	}
}

func TestRootRestoresForTheOwner(t *testing.T) {
	d, file := ofNobody(t), snapshotOf(t, "SET k v")
	for range 2 { // without and with earlier data
		trial := loaded(t, d, file)
		must(trial.Commit(t.Context()))
		trial.Close()
	}
	checkOwner(t, d)
	if got := run(t, d, "GET k"); got != "v" {
		t.Errorf("k is %q", got)
	}
}
