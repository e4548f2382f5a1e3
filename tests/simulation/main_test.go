// Package simulation simulates a few people's lives against a whole gateway, and judges what they received
// by the five rules of docs/reference/delivery-rules.md.
//
// A seed gives a list of steps (generate), which are played through the public API without waiting
// for the gateway (play) and leave a history. From it alone the judge works out what is known of each
// user's copy of each event (notice, member, facts, group), when it is due (due) and what excuses it
// (excuse), and holds the messages, the bell and the timeline against that. A life with a fault is
// shrunk, and printed as requests.
//
// Most lives end with guests (generate_guest), who each meet a few holds, groups and files and nothing else. A sentence
// of the manual that only matters in a rare situation is best tested there.
//
// The judge follows the manual, never the gateway's code. If they disagree, fix the gateway. Only a
// rule that the manual states on purpose may become an exception here.
//
//	go test ./tests/simulation -run TestLives -sim.seeds=17
//	go test ./tests/simulation -run TestLives -sim.seeds=1-40 -sim.release=0.7.0 -sim.shrink=0
//	go test ./tests/simulation -run TestLives -sim.seeds=1-60 -sim.program=/tmp/gateway -sim.env=PLANT=3 -sim.first
//
// To work on the judge, keep the histories with -sim.save=DIR, and judge them again with -sim.load=DIR.
package simulation

import (
	"cmp"
	"encoding/json"
	"flag"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"herald/internal/testing/gatewaytest"
	"herald/tests/model/site"
)

var (
	seedsFlag   = flag.String("sim.seeds", "1-5", "the seeds, such as 7 or 1-200,305")
	scenesFlag  = flag.Int("sim.scenes", 2, "the scenes of a life")
	clusterFlag = flag.Int("sim.cluster", 0, "run every nth seed on a Redis Cluster")
	killsFlag   = flag.Int("sim.kills", 0, "kill nodes in every nth seed, one after those on a Cluster")
	releaseFlag = flag.String("sim.release", "", "run this release instead of the checkout")
	programFlag = flag.String("sim.program", "", "run this gateway, built with the movable clock")
	envFlag     = flag.String("sim.env", "", "more variables for the gateway, such as 'A=1 B=2'")
	coverFlag   = flag.String("sim.cover", "", "the directory for the counters of a program that was built with -cover")
	firstFlag   = flag.Bool("sim.first", false, "begin no seed after one has failed, and shrink nothing")
	shrinkFlag  = flag.Int("sim.shrink", 60, "how many plays may be spent on shrinking a life; 0 prints it whole")
	ruleFlag    = flag.String("sim.rule", "", "report only the faults whose description contains this")
	saveFlag    = flag.String("sim.save", "", "write each seed's history to this directory")
	loadFlag    = flag.String("sim.load", "", "judge the histories in this directory instead of playing")
)

func TestMain(m *testing.M) { gatewaytest.Main(m) }

func TestLivesFollowTheDeliveryRules(t *testing.T) { simulateSeeds(t, *seedsFlag) }

// `make simulate` plays 200, and each night 200 new ones.
func TestIntegrationMoreLivesFollowTheDeliveryRules(t *testing.T) { simulateSeeds(t, "6-20") }

func simulateSeeds(t *testing.T, list string) {
	if testing.Short() {
		t.Skip("starts gateways")
	}

	var total tally
	t.Cleanup(func() { t.Log(&total) })

	anyFailed := t.Failed

	for _, seed := range parseSeeds(t, list) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			t.Parallel()

			if *firstFlag && anyFailed() {
				t.Skip("another seed has failed")
			}

			cluster := *clusterFlag > 0 && seed%*clusterFlag == 0
			kills := *killsFlag > 0 && (seed-1)%*killsFlag == 0
			l := generate(uint64(seed), *scenesFlag, cluster, kills)

			j := judged(historyOf(t, seed, l))
			t.Logf("%d steps, %d rests, %d messages", len(l.Steps), len(j.Rests), len(j.Messages))
			total.add(j)

			report(t, l, j)
		})
	}
}

func siteOptions() site.Options {
	return site.Options{Release: *releaseFlag, Program: *programFlag, CoverDir: *coverFlag, Env: strings.Fields(*envFlag)}
}

func historyOf(t *testing.T, seed int, l life) *history {
	name := fmt.Sprint(seed, ".json")

	if *loadFlag != "" {
		text, err := os.ReadFile(filepath.Join(*loadFlag, name))
		must(t, err)

		var h history
		must(t, json.Unmarshal(text, &h))

		return &h
	}

	h := play(t, l, siteOptions())

	if *saveFlag != "" {
		text, err := json.Marshal(h)
		must(t, err)
		must(t, os.MkdirAll(*saveFlag, 0o750))
		must(t, os.WriteFile(filepath.Join(*saveFlag, name), text, 0o600))
	}

	return h
}

// report fails the test for each fault, and prints the shortest life that it finds for the first.
func report(t *testing.T, l life, j *judge) {
	faults := slices.DeleteFunc(j.faults, func(f fault) bool { return !strings.Contains(f.String(), *ruleFlag) })
	if len(faults) == 0 {
		return
	}

	for _, f := range faults {
		t.Error(f)
	}

	budget := *shrinkFlag
	if *firstFlag || *loadFlag != "" {
		budget = 0
	}

	found := faults[0]

	shrink(l, found, budget, func(candidate life) bool {
		again := judged(play(t, candidate, siteOptions()))

		i := slices.IndexFunc(again.faults, found.sameAs)
		if i >= 0 {
			found = again.faults[i]
			j = again
		}

		return i >= 0
	})

	t.Errorf("%s\nwith %+v:\n%s", found, j.setup, strings.Join(j.Script, "\n"))
}

// A tally says how much of several lives the judge has left open.
type tally struct {
	mu    sync.Mutex
	debts int
	open  []string
}

func (t *tally) add(j *judge) {
	t.mu.Lock()
	defer t.mu.Unlock()

	t.debts += j.debts
	t.open = append(t.open, j.open...)
}

func (t *tally) String() string {
	reasons := map[string]int{}
	for _, why := range t.open {
		reasons[why]++
	}

	share := 100 * float64(len(t.open)) / float64(max(1, t.debts))

	return fmt.Sprintf("of %d fallbacks and resends, by reader and channel, %.1f%% may arrive or not: %v", t.debts, share, reasons)
}

func must(t *testing.T, err error) {
	t.Helper()

	if err != nil {
		t.Fatal(err)
	}
}

func parseSeeds(t *testing.T, list string) []int {
	var seeds []int

	for part := range strings.SplitSeq(list, ",") {
		from, to, _ := strings.Cut(part, "-")

		first, firstErr := strconv.Atoi(from)
		last, lastErr := strconv.Atoi(cmp.Or(to, from))
		if firstErr != nil || lastErr != nil {
			t.Fatalf("-sim.seeds: %q is neither a number nor a range", part)
		}

		for seed := first; seed <= last; seed++ {
			seeds = append(seeds, seed)
		}
	}

	return seeds
}
