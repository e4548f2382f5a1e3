package live

import (
	"fmt"
	"slices"
	"sync"
	"time"
)

const (
	activeUsers     = 4
	activeVisitors  = 4
	activeResources = 5
	maxWatches      = 50
	largeMessage    = 16000
)

// mix takes random steps, of which one or more are denials.
func (s *scenario) mix() {
	denialAt := s.random.IntN(12)

	for i := range 12 {
		if i == denialAt {
			s.withdraw(s.nextDenialKind())
		}

		user := pick(s, latest(s.users, activeUsers))
		p := pick(s, s.pagesOf(user))
		r := pick(s, latest(s.resources, activeResources))

		if s.random.IntN(5) == 0 {
			p = pick(s, latest(s.visitors, activeVisitors))
		}

		switch n := s.random.IntN(24); {
		case n < 4:
			s.change(r, pick(s, []int{0, 0, 0, 2000}))
		case n < 7:
			s.raceWorkers(r)
		case n < 11:
			s.watch(p, r)
			s.change(r, 0)
		case n < 13:
			s.unwatch(p)
		case n < 15:
			s.renew(user, r)
		case n < 16:
			s.reload(p, s.random.IntN(nodeCount))
		case n < 17:
			s.addResource()
		case n < 19:
			s.notify(user)
		case n < 22:
			s.raceWriters(r, p)
		default:
			s.advanceLongLog()
		}
	}
}

// addUser adds a user with a page on each transport and on each node. The ID must be escaped in URLs and keys.
func (s *scenario) addUser() {
	user := fmt.Sprint("auth0|", len(s.users))
	s.users = append(s.users, user)

	for node, i := range s.random.Perm(len(transports)) {
		s.open(user, transports[i], node)
	}

	for _, r := range latest(s.resources, activeResources) {
		s.admit(user, r)
	}

	s.addVisitor()
}

// addVisitor adds a visitor who asks for private resources too. The visitors take turns with the transports.
func (s *scenario) addVisitor() {
	p := s.open(visitor, transports[len(s.visitors)%len(transports)], s.random.IntN(nodeCount))
	s.visitors = append(s.visitors, p)

	for _, r := range latest(s.resources, activeResources) {
		s.watch(p, r)
	}
}

// addResource adds a resource, whose first updates race with its first watches. Three resources share each name, and
// differ only in their workspace. Every other name is public, but only without a workspace.
func (s *scenario) addResource() {
	n := len(s.resources)
	prefix := []string{"lot:", "ticket:"}[n/3%2]
	r := resource{About: fmt.Sprint(prefix, n/3), Workspace: []string{"acme", "", "beta"}[n%3]}
	s.resources = append(s.resources, r)

	for _, user := range latest(s.users, activeUsers) {
		s.admit(user, r)

		if s.random.IntN(2) == 0 {
			s.change(r, 0)
		}
	}

	for _, p := range latest(s.visitors, activeVisitors) {
		s.watch(p, r)
	}
}

// admit usually grants a resource that is new to the user, and lets most of their pages watch it in any case.
func (s *scenario) admit(user string, r resource) {
	needsNoGrant := r.isPublic() && s.random.IntN(2) == 0
	if s.random.IntN(6) > 0 && !needsNoGrant {
		s.grant(r, s.random.IntN(3) > 0, 0, user)
	}

	for _, p := range s.pagesOf(user) {
		if s.random.IntN(4) > 0 {
			s.watch(p, r)
		}
	}
}

// watch also repeats a watch. It does nothing while a denial is on its way, which could be mistaken for the answer.
func (s *scenario) watch(p *page, r resource) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if s.expectsDenial(p, r) || (p.watches[r] == nil && len(p.active()) == maxWatches) {
		return
	}

	s.log("%s watches %s", p, r)
	p.watch(r)
}

func (s *scenario) expectsDenial(p *page, r resource) bool {
	// A user's page may move to an old node, which knows no public resources.
	needsNoGrant := r.isPublic() && (p.user == visitor || !s.isOld(0))

	return p.watches[r] != nil && !p.watches[r].denied && !s.accessOf(p.user, r).allowed && !needsNoGrant
}

func (s *scenario) unwatch(p *page) {
	r := pick(s, latest(s.resources, 2*activeResources))

	s.mu.Lock()
	defer s.mu.Unlock()

	if w := p.watches[r]; w != nil && !w.denied && !s.expectsDenial(p, r) {
		s.log("%s stops watching %s", p, r)
		p.unwatch(r)
	}
}

func (s *scenario) reload(p *page, node int) {
	s.locked(func() {
		s.log("%s reloads on node %d", p, node)
		p.reload(node)
	})
}

// raceWorkers sends updates with versions out of order, of which some are repeated or old, and some have none.
func (s *scenario) raceWorkers(r resource) {
	base := s.versions[r]
	s.versions[r] += 3

	for range 4 {
		version := max(0, base-1+s.random.Int64N(5))
		if s.random.IntN(5) == 0 {
			version = 0
		}

		s.publish(r, version, 0)
	}
}

// raceWriters sends appends and retries through several nodes at once. Meanwhile a page may watch again or reconnect, and
// a plain update may replace the list.
func (s *scenario) raceWriters(r resource, p *page) {
	for range 6 {
		switch n := s.random.IntN(12); {
		case n < 6:
			s.extend(r, 0)
		case n < 9:
			s.retry(r)
		case n < 10:
			s.publish(r, 0, 0)
			s.retry(r)
		case n < 11:
			s.watch(p, r)
		default:
			s.reload(p, s.random.IntN(nodeCount))
		}
	}
}

// renew extends a grant, and may change whether it has viewers. A short ttl must not shorten it.
func (s *scenario) renew(user string, r resource) {
	var allowed bool
	s.locked(func() { allowed = s.accessOf(user, r).allowed })

	viewers := s.random.IntN(3) > 0
	ttl := pick(s, []int{0, 1})

	if !allowed {
		return
	}

	s.grant(r, viewers, ttl, user)

	for _, p := range s.pagesOf(user) {
		var watching bool
		s.locked(func() { watching = p.watches[r] != nil })

		if watching {
			s.watch(p, r)
		}
	}
}

// readmit grants some resources whose denial no longer refuses that. It runs between rounds, when no denial is on its
// way. Some pages do not watch again, and must get nothing.
func (s *scenario) readmit() {
	// The random numbers of later steps must not depend on how much time has passed.
	random := s.random
	s.random = newRandom(random.Int())
	defer func() { s.random = random }()

	keys := s.readmittable()

	for _, i := range latest(s.random.Perm(len(keys)), 4) {
		user, r := keys[i].user, keys[i].resource
		s.grant(r, s.random.IntN(2) == 0, 0, user)

		for _, p := range s.pagesOf(user) {
			if s.random.IntN(3) > 0 {
				s.watch(p, r)
			}
		}

		if s.random.IntN(3) > 0 {
			s.change(r, 0)
		}
	}
}

func (s *scenario) readmittable() (keys []accessKey) {
	s.mu.Lock()
	defer s.mu.Unlock()

	for _, user := range s.users {
		for _, r := range s.resources {
			a := s.accessOf(user, r)
			if !a.allowed && len(a.withdrawn) > 0 && time.Since(s.lastDenial(user, r).ended) > refusalPeriod+time.Second {
				keys = append(keys, accessKey{user, r})
			}
		}
	}

	return keys
}

// nextDenialKind goes through the kinds in a random order, so that a scenario has each of them several times.
func (s *scenario) nextDenialKind() denialKind {
	if len(s.denyNext) == 0 {
		s.denyNext = []denialKind{byAccess, byAccess, byAllowAndDeny, byDeletion, byUser, byUserWorkspace, byLeaveWorkspace}
		s.random.Shuffle(len(s.denyNext), func(i, j int) { s.denyNext[i], s.denyNext[j] = s.denyNext[j], s.denyNext[i] })
	}

	kind := s.denyNext[0]
	s.denyNext = s.denyNext[1:]

	return kind
}

// withdraw denies a user a resource, and replaces a user or resource that is useless afterwards.
func (s *scenario) withdraw(kind denialKind) {
	user := pick(s, latest(s.users, activeUsers))
	candidates := slices.Clone(latest(s.resources, activeResources))

	if kind == byUserWorkspace || kind == byLeaveWorkspace {
		candidates = slices.DeleteFunc(candidates, func(r resource) bool { return r.Workspace == "" })
	}

	r := pick(s, candidates)

	// This grant races with the denial, which must win in either order. The wide denials also cover a new resource.
	raced := r
	if kind != byAccess && kind != byAllowAndDeny && kind != byDeletion && s.random.IntN(2) == 0 {
		raced.About = fmt.Sprint("draft:", len(s.denials))
	}

	d := s.denyWhileGranting(kind, user, r, raced)

	// Sometimes nothing follows, so the pages can only learn of the denial from the denial itself.
	if s.random.IntN(4) > 0 || kind == byErasure {
		s.probe(d, kind, user, r, raced)
	}

	switch kind {
	case byDeletion:
		s.addResource()
	case byUser, byErasure:
		s.users = append([]string{user}, slices.DeleteFunc(s.users, func(u string) bool { return u == user })...)
		s.addUser()
	}
}

// probe tries each way in which a denial could leak or be undone.
func (s *scenario) probe(d *denial, kind denialKind, user string, r, raced resource) {
	if s.random.IntN(2) == 0 { // only a deletion makes the resource forget its IDs
		s.retry(r)
	}

	for _, other := range append(slices.Clone(latest(s.resources, activeResources)), raced) {
		if d.covers(user, other) && (kind != byDeletion || s.random.IntN(2) == 0) {
			s.change(other, 0)
		}
	}

	s.grant(r, false, 0, user)
	s.grant(resource{About: fmt.Sprint("late:", len(s.denials)), Workspace: r.Workspace}, false, 0, user)

	s.watch(pick(s, s.pagesOf(user)), raced)

	s.watch(pick(s, latest(s.visitors, activeVisitors)), r)

	// Another user's watch makes the node read the newest update, which it must not pass on to the denied user.
	for _, p := range s.pagesOf(pick(s, latest(s.users, activeUsers))) {
		s.watch(p, r)
	}
}

func (s *scenario) denyWhileGranting(kind denialKind, user string, r, raced resource) *denial {
	node := s.backendNode()
	began := time.Now()

	var allowed, viewers bool
	s.locked(func() {
		allowed = s.accessOf(user, raced).allowed
		viewers = s.accessOf(user, raced).viewers
	})

	// The model does not record this grant, so it must not give a watching page access for a moment.
	var granting sync.WaitGroup
	if allowed || raced != r {
		granting.Go(func() {
			s.request(node, "POST", "/live/access", accessRequest{resource: raced, Allow: []string{user}, Viewers: &viewers}, nil)
		})
	}

	d := s.deny(kind, user, r)
	granting.Wait()

	if time.Since(began) > refusalPeriod-time.Second { // the grant may have come too late to be refused
		return s.denyWhileGranting(kind, user, r, raced)
	}

	return d
}
