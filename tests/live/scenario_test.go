package live

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"herald/internal/testing/await"
	"herald/internal/testing/gatewaytest"
)

var transports = []string{"ws", "events", "poll"}

// scenario plays one seed. Only the test's goroutine uses the fields below the model.
type scenario struct {
	*deployment
	*model

	random     *rand.Rand
	publishing errgroup.Group
	steps      []string

	pages     []*page
	users     []string   // the latest ones take part in random steps
	resources []resource // the latest ones take part in random steps
	versions  map[resource]int64
	lastIDs   map[resource]string // of the latest append that had one
	denyNext  []denialKind

	visitors   []*page // the latest ones take part in random steps
	logReaders []*page // they watch longLog
	prolonged  bool    // prolongedList got its long ttl in time

	faulty   int // the node that this round's fault strikes
	unusable int // the node that cannot serve the backend, or -1
}

func newScenario(d *deployment, seed int) *scenario {
	s := &scenario{deployment: d, random: newRandom(seed), versions: map[resource]int64{}, lastIDs: map[resource]string{}, unusable: -1}
	s.publishing.SetLimit(8)

	s.model = &model{
		epochs: map[resource]int{}, access: map[accessKey]*access{},
		notifications: map[string][]int64{}, erased: map[string]bool{}, steadyViewers: map[accessKey]bool{},
		killed: map[*gatewaytest.Gateway]bool{}, takenBack: map[revision]bool{},
		expiring: map[resource]bool{}, stored: map[revision]*update{}, lists: map[resource]list{},
	}

	return s
}

func newRandom(seed int) *rand.Rand { return rand.New(rand.NewPCG(uint64(seed), 0)) }

func (s *scenario) play() {
	defer s.close()

	victim := s.random.IntN(nodeCount)

	for range activeUsers {
		s.addUser()
	}

	for range activeResources {
		s.addResource()
	}

	s.startLongLog()
	s.startShortLists()
	s.startShortGrants()
	ghost := s.startLobby(victim)
	s.settle(false)

	// An erasure needs an answer from every node, so it comes before the kill. That comes early, because its viewers
	// take the longest to leave.
	s.round("an erasure", func() {
		s.mix()
		s.withdraw(byErasure)
		s.mix()
	})

	s.round("a killed node", func() { s.killNode(victim, ghost) })

	for range 2 {
		for _, i := range s.random.Perm(len(faults)) {
			s.round(faults[i].name, func() { faults[i].play(s) })
		}
	}

	s.round("an update that is taken back", s.takeBack)
	s.round("appends that are taken back", s.takeBackAppends)
	s.round("slow readers of a list that is trimmed", s.outrunLogReaders)
	s.round("slow readers of 50 resources", s.floodWidePages)
	s.settle(true)

	// By now many denials no longer refuse grants.
	s.round("the return of denied users, and of expired lists", s.reviveLists)
	s.settle(true)

	s.logTotals()
}

func (s *scenario) logTotals() {
	var appends, duplicates int

	for _, u := range s.updates {
		if u.appended > 0 && u.stale {
			duplicates++
		} else if u.appended > 0 {
			appends++
		}
	}

	s.t.Logf("%d updates, %d appends, %d duplicates, %d denials, %d pages (%d of visitors), %d resources",
		len(s.updates)-appends-duplicates, appends, duplicates, len(s.denials), len(s.pages), len(s.pagesOf(visitor)), len(s.resources))
}

func (s *scenario) close() {
	s.network.set(outage{})
	s.awaitUpdates()

	for _, p := range s.pages {
		p.stop()
	}
}

func (s *scenario) log(format string, args ...any) {
	s.steps = append(s.steps, time.Now().Format(clock)+" "+fmt.Sprintf(format, args...))
}

func (s *scenario) round(name string, play func()) {
	s.faulty = s.random.IntN(nodeCount)
	s.steps = nil
	s.log("a round with %s, node %d", name, s.faulty)

	s.readmit()
	play()

	s.network.set(outage{})
	s.unusable = -1
	s.settle(false)
}

// settle waits until every page has what it must have, and judges all that has happened. The final time, that includes
// what takes many seconds: viewers who leave, and grants and lists that expire.
func (s *scenario) settle(final bool) {
	s.t.Helper()
	s.awaitUpdates()

	s.locked(func() {
		s.checkUpdates()

		for _, p := range s.pages {
			p.ping()
		}
	})

	s.await(func() (unmet []string) {
		for _, p := range s.pages {
			s.checkFrames(p)
			unmet = append(unmet, s.unmet(p, final)...)
		}

		if final {
			unmet = append(unmet, s.wrongViewers(s.pages)...)
		}

		return unmet
	})

	resources := latest(s.resources, activeResources)
	if final {
		resources = slices.Concat(s.resources, []resource{longLog, shortList})
	}

	for _, r := range resources {
		s.awaitUnlocked(func() []string { return s.wrongState(r, final) })
	}

	s.locked(func() {
		for _, p := range s.pages {
			s.checkFrames(p)
			p.settled = time.Now()

			clear(p.wanted)
			for _, r := range p.active() {
				p.wanted[r] = true
			}
		}
	})

	s.await(func() []string { return nil })
}

// await ends the test at the first violation, or if unmet keeps listing something. It calls unmet with the mutex held.
func (s *scenario) await(unmet func() []string) {
	s.t.Helper()

	s.awaitUnlocked(func() (list []string) {
		s.locked(func() { list = unmet() })

		return list
	})
}

func (s *scenario) awaitUnlocked(unmet func() []string) {
	s.t.Helper()

	var problems, violations []string

	await.Within(*timeout, func() bool {
		problems = unmet()
		s.locked(func() { violations = slices.Clone(s.violations) })

		return len(problems) == 0 || len(violations) > 0
	})

	if len(violations) > 0 {
		problems = violations
	}

	if len(problems) > 0 {
		s.t.Fatalf("\n%s\n\nafter these steps:\n%s", summary(problems), strings.Join(s.steps, "\n"))
	}
}

// open returns a new page, which connects in the background. A visitor's page sends the token of the newest user.
func (s *scenario) open(user, transport string, node int) *page {
	ctx, cancel := context.WithCancel(context.Background())

	p := &page{
		model: s.model, deployment: s.deployment, number: len(s.pages), user: user, transport: transport, node: node,
		tokenUser: cmp.Or(user, s.users[len(s.users)-1]), connection: &connection{cancel: func() {}}, reading: make(chan struct{}),
		watches: map[resource]*watch{}, wanted: map[resource]bool{}, notifications: map[int64]bool{},
	}
	close(p.reading)

	var running sync.WaitGroup
	running.Go(func() { p.run(ctx) })

	p.stop = func() {
		cancel()
		running.Wait()
	}

	s.pages = append(s.pages, p)

	return p
}

func (s *scenario) pagesOf(user string) []*page {
	return slices.DeleteFunc(slices.Clone(s.pages), func(p *page) bool { return p.user != user })
}

func compareResources(a, b resource) int {
	return cmp.Or(cmp.Compare(a.About, b.About), cmp.Compare(a.Workspace, b.Workspace))
}

func latest[T any](list []T, n int) []T { return list[max(0, len(list)-n):] }

func pick[T any](s *scenario, list []T) T { return list[s.random.IntN(len(list))] }
