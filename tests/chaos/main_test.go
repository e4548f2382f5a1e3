// Package chaos shows that nothing acknowledged is lost. It runs a cluster of real
// processes behind fault-injecting proxies, and publishes and listens while Redis is
// killed, stopped or cut off and nodes die. All actors record what they see. A checker,
// which depends only on the promises of docs/protocol.md, looks for a broken one.
//
//	go test ./tests/chaos -skip Integration    one fault for each promise
//	go test ./tests/chaos                      short, every fault once
//	go test ./tests/chaos -chaos.long -v       minutes, with a new seed; the tables at the end
//	CHAOS_SEED=7 go test ./tests/chaos         other choices
//	REDIS_TOPOLOGY=cluster go test ./tests/chaos   on a Redis Cluster, or with sentinel
//	make soak                                  a day in production, with a report
//	make fleet                                 a rolling restart with 100,000 connections
//	go test ./tests/chaos -run TestRecorded -chaos.history FILE
//
// The seed decides users, messages, faults and pauses, but not how processes interleave.
// A failed scenario therefore keeps its history in a file, which TestRecordedHistory
// checks again.
//
// To show that the checker catches a bug, declare it in internal/base/failpoint and add a row to
// broken_test.go. Only builds with -tags failpoints contain such code.
package chaos

import (
	"flag"
	"math/rand/v2"
	"os"
	"strconv"
	"testing"

	"herald/internal/testing/gatewaytest"
)

var (
	long        = flag.Bool("chaos.long", false, "take minutes: more of everything, and outages as long as they really are")
	seedFlag    = flag.Uint64("chaos.seed", 0, "seed of every choice (default: CHAOS_SEED, or 1, or a new one with -chaos.long)")
	keepFlag    = flag.Bool("chaos.keep", false, "keep every history, not only those of failures")
	historyFlag = flag.String("chaos.history", "", "history of an earlier run, for TestRecordedHistory")
)

// seed is the seed of the run. Every failure prints it.
var seed uint64

func TestMain(m *testing.M) {
	_ = flag.Set("test.parallel", "3") // faults and recoveries mostly wait
	flag.Parse()
	if seed = *seedFlag; seed == 0 {
		seed, _ = strconv.ParseUint(os.Getenv("CHAOS_SEED"), 10, 64)
	}
	if seed == 0 && !*long {
		seed = 1
	}
	for seed == 0 {
		seed = rand.Uint64() >> 32 // short enough to type
	}
	gatewaytest.Main(m)
}

// parallelUnlessLong lets the long form run alone, so that its times are comparable.
func parallelUnlessLong(t *testing.T) {
	if !*long {
		t.Parallel()
	}
}

// chance returns the random source of one actor. With a source each, actors repeat their
// choices independently of the others.
func chance(scenario, actor uint64) *rand.Rand {
	return rand.New(rand.NewPCG(seed+scenario<<32, actor))
}
