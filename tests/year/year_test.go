// Package year takes gateway processes and a real Redis through 400 days of seeded use, by moving their clocks. It
// compares inboxes with a model, and fails if a key family keeps growing or is not declared.
//
// The use repeats every 30 days, with new names, and the number of users levels off. So once the retention has
// passed, Redis must hold the same amount on the same day of every month.
package year

import (
	"encoding/json"
	"flag"
	"math/rand/v2"
	"testing"
	"time"

	"herald/internal/testing/gatewaytest"
)

// make year shows that memory stops growing. It starts with a retention of 30 days, raises it to 120 on day 40, and
// lowers it to 90 on day 130. Its few users edit, group and receive fallbacks all the time, so do not size a server
// by them. These figures are from its short form, which plays every tenth day on one server (go test -v -run Year
// ./tests/year).
//
//	day  users  notifications  memory
//	 40      9             86  214 KB
//	130     12            418  640 KB
//	250     13            308  527 KB
//	400     13            308  529 KB

var (
	long        = flag.Bool("year.long", false, "play every day instead of every tenth")
	seed        = flag.Uint64("year.seed", 1, "seed of the use")
	lastRelease = flag.Bool("year.release", false, "run the last release instead of the checkout")
)

// All in days.
const (
	month = 30

	firstRetention  = 30
	raisedRetention = 120
	finalRetention  = 90

	raiseDay  = 40
	lowerDay  = 130
	steadyDay = 250
	lastDay   = 400
)

func TestMain(m *testing.M) { gatewaytest.Main(m) }

// year applies each step to the site and to the model.
type year struct {
	*site
	random *rand.Rand
	serial int

	users         []*user // a newcomer takes the place of the user who leaves
	departed      []*user // not erased yet
	erasures      int
	announcements []announcement
	workspaces    map[string]string // by the title with which a notification was published
	compared      int               // items
	diverged      bool              // from the model; the year goes on for the table
}

func TestIntegrationYear(t *testing.T) {
	y := &year{site: startSite(t), workspaces: map[string]string{}}
	families := families{}

	step := 10
	if *long {
		step = 1
	}

	var counts []census
	for day := 0; day <= lastDay; day += step {
		y.beginDay(day)
		y.ageModel()
		y.checkKeysAreKnown(families)

		switch day {
		case raiseDay, lowerDay, steadyDay:
			counts = append(counts, y.takeCensus(families))
			t.Logf("day %d of %d", day, lastDay)
		case lastDay:
			steady := counts[len(counts)-1]
			counts = append(counts, y.checkGrowth(families, steady))
		}

		switch day {
		case raiseDay:
			y.restartWith(raisedRetention)
			y.awaitLog("extended stored notifications")
		case lowerDay:
			y.restartWith(finalRetention)
			y.confirmRetention()
			y.ageModel()
		}

		y.playDay()
		y.checkKeysAreKnown(families)
		y.stopNode()

		if day%month == 0 {
			y.playAfternoon(families)
		}
	}

	t.Logf("%d requests, %d items compared\n%s", y.requests, y.compared, table(families, counts))
	y.services.checkAllWereUsed(t)
	y.checkIndexes()
}

// playAfternoon has fallbacks, and then digests and what quiet hours held, sent on time. On other days they are late.
func (y *year) playAfternoon(all families) {
	for range 2 {
		y.startAt(y.now().Add(90 * time.Minute))
		y.checkKeysAreKnown(all)
		y.stopNode()
	}
}

// reseed starts a sequence that is the same on this day of every month.
func (y *year) reseed(sequence int) {
	y.random = rand.New(rand.NewPCG(*seed, uint64(sequence*month+y.day%month)))
}

func (y *year) oneIn(n int) bool { return y.random.IntN(n) == 0 }

type object = map[string]any

func encode(t *testing.T, value any) string {
	text, err := json.Marshal(value)
	must(t, err)

	return string(text)
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
