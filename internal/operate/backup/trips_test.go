package backup

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/redis/go-redis/v9"

	"herald/internal/recipients"
	"herald/internal/testing/redistest"
)

// tripLog has the commands of each round trip of a client that one goroutine uses.
type tripLog struct{ trips [][]redis.Cmder }

func (*tripLog) DialHook(next redis.DialHook) redis.DialHook { return next }

func (l *tripLog) ProcessHook(next redis.ProcessHook) redis.ProcessHook {
	return func(ctx context.Context, cmd redis.Cmder) error {
		l.trips = append(l.trips, []redis.Cmder{cmd})

		return next(ctx, cmd)
	}
}

func (l *tripLog) ProcessPipelineHook(next redis.ProcessPipelineHook) redis.ProcessPipelineHook {
	return func(ctx context.Context, cmds []redis.Cmder) error {
		l.trips = append(l.trips, slices.Clone(cmds))

		return next(ctx, cmds)
	}
}

// importLines imports a line for each number below n, and returns the log of its round trips.
func importLines(t *testing.T, n int, line func(i int) string) (*Backup, *tripLog) {
	t.Helper()

	var file strings.Builder
	for i := range n {
		fmt.Fprintln(&file, line(i))
	}

	rdb := redistest.StartAlone(t).Client()
	log := &tripLog{}
	rdb.AddHook(log)

	b := open(rdb, "")
	if _, err := b.Import(t.Context(), strings.NewReader(header+file.String()+end)); err != nil {
		t.Fatal(err)
	}

	return b, log
}

func muteLine(user, resource int) string {
	return fmt.Sprintf(`{"type":"mutes","userId":"u%d","field":"\tissue:%d","value":"1767225600000"}`, user, resource)
}

func TestImportStoresWorkspacesInBatches(t *testing.T) {
	t.Parallel()
	const workspaces = 1000

	line := func(i int) string {
		return fmt.Sprintf(`{"type":"workspace","id":"w|%d","workspace":{"name":"Team %[1]d"}}`, i)
	}
	b, log := importLines(t, workspaces, line)

	if len(log.trips) > workspaces/20 {
		t.Errorf("%d workspaces took %d round trips", workspaces, len(log.trips))
	}

	file := exported(t, b)
	for i := range workspaces {
		if !strings.Contains(file, line(i)) {
			t.Fatalf("the export lacks %s", line(i))
		}
	}
}

func TestExportReadsKeysInBatches(t *testing.T) {
	t.Parallel()
	const users = 1000

	b, log := importLines(t, users, func(i int) string { return muteLine(i, i) })

	for _, forRepair := range []bool{false, true} {
		b.ForRepair = forRepair
		log.trips = nil
		file := exported(t, b)

		if len(log.trips) > users/20 {
			t.Errorf("for a repair: %t; %d users took %d round trips", forRepair, users, len(log.trips))
		}

		for i := range users {
			if !strings.Contains(file, muteLine(i, i)) {
				t.Fatalf("the export lacks %s", muteLine(i, i))
			}
		}
	}
}

// Redis serves nobody else while it runs a pipeline, and must buffer all of its replies.
func TestExportReadsLargeKeysOneAtATime(t *testing.T) {
	t.Parallel()
	const users, mutesEach = 3, 6000

	b, log := importLines(t, users*mutesEach, func(i int) string { return muteLine(i%users, i) })
	log.trips = nil

	if got := strings.Count(exported(t, b), `"type":"mutes"`); got != users*mutesEach {
		t.Errorf("exported %d mutes, want %d", got, users*mutesEach)
	}

	for _, trip := range log.trips {
		reads := slices.DeleteFunc(trip, func(cmd redis.Cmder) bool { return cmd.Name() != "zrange" && cmd.Name() != "hgetall" })
		if len(reads) > 1 {
			t.Errorf("one round trip reads %d large keys", len(reads))
		}
	}
}

func workspacePreferencesLine(user, workspace int, preferences string) string {
	return fmt.Sprintf(`{"type":"workspacePreferences","userId":"u%d","workspace":"w%d","preferences":%s}`, user, workspace, preferences)
}

func TestWorkspacePreferencesAreImportedAndExportedInBatches(t *testing.T) {
	t.Parallel()
	const records = 1000

	line := func(i int) string { return workspacePreferencesLine(i/2, i, fmt.Sprintf(`{"muted":["kind%d"]}`, i)) }
	b, log := importLines(t, records, line)

	if len(log.trips) > records/20 {
		t.Errorf("the import of %d records took %d round trips", records, len(log.trips))
	}

	log.trips = nil
	file := exported(t, b)

	if len(log.trips) > records/20 {
		t.Errorf("the export of %d records took %d round trips", records, len(log.trips))
	}

	for i := range records {
		if !strings.Contains(file, line(i)) {
			t.Fatalf("the export lacks %s", line(i))
		}
	}
}

func TestRepeatedWorkspacePreferencesAreImportedInOrder(t *testing.T) {
	t.Parallel()

	documents := []string{`{"channels":{"a":{"email":false}},"unsubscribed":["a"]}`, `{"muted":["b"]}`, `{"muted":["c"],"channels":{"a":{"email":true}}}`}
	b, _ := importLines(t, len(documents), func(i int) string { return workspacePreferencesLine(0, 0, documents[i]) })

	want := workspacePreferencesLine(0, 0, `{"muted":["c"],"channels":{"a":{"email":false}},"unsubscribed":["a"]}`)
	if file := exported(t, b); !strings.Contains(file, want) {
		t.Errorf("the export lacks %s:\n%s", want, file)
	}
}

func TestImportStopsAtWorkspacePreferencesThatCannotBeStored(t *testing.T) {
	t.Parallel()
	const muted = `{"muted":["a"]}`

	// The check before an import does not count unsubscribes, so the last of these records exceeds the limit.
	overLimit := []string{workspacePreferencesLine(1, recipients.MaxWorkspaces, `{"channels":{"a":{"email":false}},"unsubscribed":["a"]}`)}
	for i := range recipients.MaxWorkspaces {
		overLimit = append(overLimit, workspacePreferencesLine(1, i, muted))
	}
	lines := slices.Concat([]string{workspacePreferencesLine(0, 0, muted)}, overLimit, []string{workspacePreferencesLine(2, 0, muted)})

	b := open(redistest.StartCluster(t, 3, false).Client(), "")
	_, err := b.Import(t.Context(), strings.NewReader(header+strings.Join(lines, "\n")+"\n"+end))
	if err == nil || !strings.Contains(err.Error(), `user "u1", workspace "w999": workspace is one too many`) {
		t.Fatalf("got %v", err)
	}

	file := exported(t, b)
	for i, line := range lines {
		if stored := strings.Contains(file, line); stored != (i < len(lines)-2) {
			t.Errorf("stored is %t for %s", stored, line)
		}
	}
}
