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

// announced matches the differences from an older release that the changelog lists as changes. New ones go into breaks.
var announced = map[string]*regexp.Regexp{
	// /events is no-cache, no-transform. HERALD_CONNECT_LIMIT counts only rejected credentials.
	"0.1.0": regexp.MustCompile(`^(connecting|log) > .* > Cache-Control > no-store |^(errors > (no upgrade|origin)|pages > demo) > headers > (X-)?Ratelimit`),
	// A job pauses if its own copies do not fit.
	"0.3.0": regexp.MustCompile(`^pausing > paused > body > reason was "Redis uses 90%`),
	// The timeline keeps the kind of a cancelled notification, so after a rollback it need not apologise.
	"0.6.0": regexp.MustCompile(`^journal > .* is missing, was "Its kind and title were not kept\."$`),
	// The advice on closing a workspace recalls its broadcasts with only=event.
	"0.8.0": regexp.MustCompile(` > warnings\[0\] was "only the name and look are removed: .*, is "only the name and look .*only=event`),
}

// announcedFilters matches the extras that releases before 0.6.0 ignored, and so deleted or marked every workspace.
var announcedFilters = regexp.MustCompile(`^extras > (DELETE /users/\{user\}(/contact|/devices|/sessions|/push/subscriptions)?|` +
	`DELETE /topics/\{topic\}|POST /users/\{user\}/inbox/read) > (workspace_id|tenant) is missing`)

// announcedCaching matches what browsers may cache for longer than with releases up to 0.6.0: scripts and preflights.
var announcedCaching = regexp.MustCompile(`^pages > /[\w-]+\.js > headers > Cache-Control > no-cache is missing| > Access-Control-Max-Age > 600 is missing`)

// announcedLimit matches the publish limit's window, which a restart with --data empties.
var announcedLimit = regexp.MustCompile(`^limit > over the limit > `)

// announcedSubject matches a digest's subject, which only counted its notifications up to 0.7.0.
var announcedSubject = regexp.MustCompile(` > subject was "\d+ (unread|ungelesene) `)

// announcedPause matches the longest pause, which was six days with the default retention up to 0.11.0.
var announcedPause = regexp.MustCompile(` > longestPause was 518400, is 7776000$`)

// announcedQueues matches the keys in which releases up to 0.12.0 hid entries from 0.2.0 and 0.3.0. They are still read.
var announcedQueues = regexp.MustCompile(`^Redis keys > (fallback2:\{shard\}:<delay>|fallback3:\S+|schedule:\{shard\}:due2) is missing`)

// isAnnounced reports whether the changelog lists a difference from a release.
func isAnnounced(r gatewaytest.Release, line string) bool {
	if r.Before("0.13.0") && announcedQueues.MatchString(line) {
		return true
	}
	if r.Before("0.12.0") && announcedPause.MatchString(line) {
		return true
	}
	if r.Before("0.6.0") && announcedFilters.MatchString(line) {
		return true
	}
	if r.Before("0.7.0") && announcedCaching.MatchString(line) {
		return true
	}
	if r.Before("0.8.0") && announcedSubject.MatchString(line) {
		return true
	}

	known := announced[r.Version]
	return known != nil && known.MatchString(line)
}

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
		}
		runs = append(runs, dataRuns(r, old, today)...)

		compareRuns(t, r, redistest.OneServer, runs...)
	})
}

// The programs and the data of older releases keep working. Their nodes need not understand today's.
func TestIntegrationGateway(t *testing.T) {
	olderReleases(t, "0.1.0", func(t *testing.T, r gatewaytest.Release) {
		old, today := r.Build(t, "cmd/gateway"), gatewaytest.Build(t)
		runs := []run{
			{name: "release", first: old, second: old, all: true},
			{name: "today", first: today, second: today, all: true},
			{name: "update", first: old, second: today},
		}
		runs = append(runs, dataRuns(r, old, today)...)

		compareRuns(t, r, redistest.OneServer, runs...)
	})
}

func TestIntegrationGatewayOnACluster(t *testing.T) {
	eachRelease(t, "0.2.0", "", func(t *testing.T, r gatewaytest.Release) {
		old, today := r.Build(t, "cmd/gateway"), gatewaytest.Build(t)
		runs := []run{{name: "release", first: old, second: old}, {name: "update", first: old, second: today}}
		if r == gatewaytest.LastRelease(t) {
			runs = append(runs, run{name: "rollback", first: today, second: old})
		}
		compareRuns(t, r, redistest.Sharded, runs...)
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
	if runs[0].all && !r.Before("0.2.0") {
		requireEveryOperation(t, r, want)
		requireEveryMetric(t, r, want)
	}
	for i, got := range recorded {
		for _, name := range slices.Sorted(maps.Keys(got.scenes)) {
			for _, line := range unexcused(breaks, r, missing(name, want.scenes[name], got.scenes[name])) {
				// On a busy machine the limiter of 0.1.0 times out, and sends no headers.
				slow := r.Before("0.2.0") && runs[i].name != "today" && strings.Contains(line, "Ratelimit")
				if runs[i].storage != sharedRedis && announcedLimit.MatchString(line) {
					continue
				}
				if !slow && !isAnnounced(r, line) {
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
