package release

import (
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/internal/testing/redistest"
)

// publishLimit matches the publish limit's window, which a restart with --data empties.
var publishLimit = regexp.MustCompile(`^limit > over the limit > `)

// run is one play of the scenes.
type run struct {
	name          string
	first, second string // the gateways before and after the middle of the scenes
	all           bool   // it has more than the scenes about stored data
	beside        bool   // both gateways run throughout
	storage       storage
}

// TestGateway plays the same scenes with the last release's gateway and with today's. In the middle of the
// scenes about stored data it also changes from one to the other: an update and a rollback, each also
// with both running side by side, through a data directory and through a backup file.
func TestGateway(t *testing.T) {
	lastRelease(t, func(t *testing.T, r gatewaytest.Release) {
		old, today := r.Build(t, "cmd/gateway"), gatewaytest.Build(t)
		runs := []run{
			{name: "release", first: old, second: old, all: true},
			{name: "today", first: today, second: today, all: true},
			{name: "update", first: old, second: today},
			{name: "rollback", first: today, second: old},
			{name: "update side by side", first: old, second: today, beside: true},
			{name: "rollback side by side", first: today, second: old, beside: true},
			{name: "rollback of a directory", first: today, second: old, storage: dataDirectory},
			{name: "rollback of a backup", first: today, second: old, storage: backupFile},
			{name: "directory", first: old, second: today, storage: dataDirectory},
			{name: "backup", first: old, second: today, storage: backupFile},
		}

		compareRuns(t, r, redistest.OneServer, runs...)
	})
}

func TestIntegrationGatewayOnACluster(t *testing.T) {
	lastRelease(t, func(t *testing.T, r gatewaytest.Release) {
		old, today := r.Build(t, "cmd/gateway"), gatewaytest.Build(t)

		compareRuns(t, r, redistest.Sharded,
			run{name: "release", first: old, second: old},
			run{name: "update", first: old, second: today},
			run{name: "rollback", first: today, second: old})
	})
}

// compareRuns expects the outcome of the first run from the others.
func compareRuns(t *testing.T, r gatewaytest.Release, topology redistest.Topology, runs ...run) {
	var wg sync.WaitGroup // not t.Parallel: the plays mostly wait
	recorded := make([]recording, len(runs))
	for i, run := range runs {
		wg.Go(func() { t.Run(run.name, func(t *testing.T) { recorded[i] = play(t, r, topology, run) }) })
	}
	wg.Wait()
	want := recorded[0]
	if want.scenes == nil {
		return // it has failed, or -run has left it out
	}
	requireEveryKey(t, r, want)
	if runs[0].all {
		requireEveryOperation(t, r, want)
		requireEveryMetric(t, r, want)
	}
	for i, got := range recorded {
		for _, name := range slices.Sorted(maps.Keys(got.scenes)) {
			for _, line := range unexcused(breaks, r, missing(name, want.scenes[name], got.scenes[name])) {
				if runs[i].storage == sharedRedis || !publishLimit.MatchString(line) {
					t.Errorf("%s: %s", runs[i].name, line)
				}
			}
		}
	}
}

// requireEveryOperation fails if the release documents a request or a webhook that no scene has.
func requireEveryOperation(t *testing.T, r gatewaytest.Release, got recording) {
	t.Helper()
	d := loadOpenAPI(t, filepath.Join(r.Dir(t), "docs/openapi.yaml"))
	served := map[string]bool{}
	for _, request := range got.served {
		method, path, _ := strings.Cut(request, " ")
		served[d.Operation(method, path).Child("operationId").Text()] = true
		served[d.Root.Child("webhooks", path, "post", "operationId").Text()] = true
	}
	for name, operation := range operations(d) {
		if !served[operation.Child("operationId").Text()] {
			t.Errorf("no scene has %s: add it", name)
		}
	}
}
