package live

import (
	"fmt"
	"slices"
	"sync/atomic"
	"time"

	"herald/internal/testing/await"
)

// faults are the rounds that a scenario plays in a random order. The round ends any outage that they leave.
var faults = []struct {
	name string
	play func(*scenario)
}{
	{"no fault", func(s *scenario) {
		s.mix()
		s.mix()
	}},
	{"CLIENT KILL", func(s *scenario) {
		s.mix()
		s.command(pick(s, s.primaries), "CLIENT", "KILL", "TYPE", "pubsub")
		s.mix()
	}},
	{"late messages", func(s *scenario) {
		s.changeOnce(func() { s.network.set(outage{selects: s.subscriptions(), holdReplies: true}) })
		s.mix()
	}},
	{"late subscribing", func(s *scenario) {
		s.changeOnce(func() { s.network.set(outage{selects: s.subscriptions(), holdRequests: true}) })
		s.addResource()
		s.mix()
		s.awaitUpdates()
	}},
	{"lost messages", func(s *scenario) {
		selects := s.subscriptions()

		s.changeOnce(func() { s.network.set(outage{selects: selects, holdReplies: true}) })
		s.mix()
		s.network.set(outage{selects: selects, drop: true})
		s.mix()
		s.awaitUpdates()
	}},
	{"late replies", func(s *scenario) {
		s.changeOnce(s.holdReplies)
		s.addResource()
		s.mix()
		s.awaitUpdates()
	}},
	{"late replies after a lost subscription", (*scenario).delayRecovery},
	{"denials that vanish", (*scenario).loseDenials},
	{"slow readers", (*scenario).floodSlowReaders},
}

// changeOnce starts a fault, and lets a page on the faulty node watch new resources. Then each of them gets a single
// update, append or denial, so no later step can make up for a node that mishandles it. A visitor does the same with two
// public lists.
func (s *scenario) changeOnce(startFault func()) {
	user := fmt.Sprint("solo", len(s.pages))
	p := s.open(user, "ws", s.faulty)

	var fresh []resource
	for i := range 4 {
		r := resource{About: fmt.Sprint(user, ":", i)}
		fresh = append(fresh, r)
		s.grant(r, false, 0, user)
	}

	guest := s.open(visitor, pick(s, transports), s.faulty)
	lots := []resource{{About: "lot:" + user + ":extended"}, {About: "lot:" + user + ":deleted"}}

	for _, r := range []resource{fresh[1], lots[0], lots[1]} {
		s.extend(r, 0)
	}

	s.awaitUpdates()
	s.locked(s.checkUpdates)

	s.notify(user)
	s.await(func() []string { return s.unmet(p, false) })

	startFault()

	for _, r := range fresh {
		s.watch(p, r)
	}

	for _, r := range lots {
		s.watch(guest, r)
	}

	// The node should have sent its reads by the time of the changes. Most faults hold up the answers, so do not insist.
	await.Within(200*time.Millisecond, func() (answered bool) {
		s.locked(func() { answered = len(s.unmet(p, false))+len(s.unmet(guest, false)) == 0 })

		return answered
	})

	s.publish(fresh[0], 0, 0)
	s.change(fresh[1], 0)
	s.extend(lots[0], 0)
	s.deny(byAccess, user, fresh[2])
	s.deny(byDeletion, user, fresh[3])
	s.deny(byDeletion, user, lots[1])
	s.awaitUpdates()
}

// loseDenials keeps denials from a node whose subscription seems to work. The next updates must still not leak.
func (s *scenario) loseDenials() {
	node := s.faulty
	user := fmt.Sprint("deaf", len(s.pages))

	for _, transport := range transports {
		s.open(user, transport, node)
	}

	var tickets []resource
	for i := range 3 {
		r := resource{About: fmt.Sprint("ticket:", user, "-", i)}
		tickets = append(tickets, r)
		s.grant(r, false, 0, user)

		for _, p := range s.pagesOf(user) {
			s.watch(p, r)
		}
	}

	s.settle(false)

	var lost atomic.Int64
	s.network.set(outage{selects: func(r route) bool { return r.node == node && r.subscription }, lost: &lost})

	s.deny(byAccess, user, tickets[0])
	s.deny(byAccess, user, tickets[1])
	s.deny(byDeletion, user, tickets[2])

	// The pages are on another node if this one has rejected them, so this wait may be in vain.
	await.Within(time.Second, func() bool { return lost.Load() >= int64(len(tickets)) })
	s.network.set(outage{})

	s.deny(byAccess, "stranger", tickets[1])

	for _, r := range tickets {
		s.change(r, 0)

		if s.isOld(node) { // it ignores appends, so only a plain update shows it what it has missed
			s.publish(r, 0, 0)
		}
	}
}

// takeBack does what a failover to a lagging replica does: Redis returns to an earlier update, and the subscriptions end.
// Pages that already have the later update must return too.
func (s *scenario) takeBack() {
	const user = "rewound"

	r := resource{About: user}
	s.grant(r, false, 0, user)

	for node, transport := range transports {
		s.watch(s.open(user, transport, node), r)
	}

	s.publish(r, 0, 0)
	s.settle(false)

	restore := s.saveKeys(r)

	s.publish(r, 0, 0)
	s.settle(false)

	s.log("taking back the last update of %s", r)
	s.locked(func() { s.takenBack[revision{r, s.lists[r].newest()}] = true })
	restore()
	s.endSubscriptions()
}

// takeBackAppends is takeBack for a list. Sometimes the writer repeats a lost append before or after the subscriptions end.
func (s *scenario) takeBackAppends() {
	r := resource{About: "status"}

	for node, transport := range transports {
		s.watch(s.open(visitor, transport, node), r)
	}

	s.change(r, 0)
	s.awaitUpdates()
	s.post(s.newNode(), &update{resource: r, appended: 1, id: "kept"})
	s.settle(false)

	restore := s.saveKeys(r)

	s.extend(r, 0)
	s.post(s.newNode(), &update{resource: r, appended: 1, id: "lost"})
	s.settle(false)

	s.log("taking back the last two appends to %s", r)

	s.locked(func() {
		for _, u := range latest(s.lists[r].history, 2) {
			s.takenBack[revision{r, u.seq}] = true
		}
	})

	restore()

	steps := []func(){s.endSubscriptions}
	if s.random.IntN(3) > 0 {
		steps = append(steps, func() {
			s.post(s.newNode(), &update{resource: r, appended: 1, id: "kept"})
			s.post(s.newNode(), &update{resource: r, appended: 1, id: "lost"})
			s.awaitUpdates()
		})
	}

	for _, i := range s.random.Perm(len(steps)) {
		steps[i]()
	}
}

// saveKeys returns a function that puts all present keys of a resource back at once. The resource's name must need no
// escaping in a key.
func (s *scenario) saveKeys(r resource) (restore func()) {
	ctx := s.t.Context()

	for _, primary := range s.primaries {
		client := primary.Client()

		keys := client.Keys(ctx, "*live:{*"+r.About+"}:*").Val()
		if len(keys) == 0 {
			continue
		}

		transaction := client.TxPipeline()
		for _, key := range keys {
			transaction.RestoreReplace(ctx, key, time.Hour, client.Dump(ctx, key).Val())
		}

		return func() {
			_, err := transaction.Exec(ctx)
			if err != nil {
				s.t.Fatal(err)
			}
		}
	}

	s.t.Fatalf("no key holds the update of %s", r)

	return nil
}

func (s *scenario) endSubscriptions() {
	for _, primary := range s.primaries {
		s.command(primary, "CLIENT", "KILL", "TYPE", "pubsub")
	}
}

// subscriptions selects the faulty node's subscriptions. On a Cluster, it may select only one shard's.
func (s *scenario) subscriptions() func(route) bool {
	node := s.faulty
	shard := s.random.IntN(len(s.primaries))
	allShards := s.random.IntN(2) == 0

	selects := func(r route) bool { return r.node == node && r.subscription && (allShards || r.shard == shard) }
	if !s.network.has(selects) {
		allShards = true
	}

	s.log("the fault strikes the subscription on shard %d, or on all: %t", shard, allShards)
	await.True(s.t, "the node's subscription to pass through a proxy", func() bool { return s.network.has(selects) })

	return selects
}

// holdReplies lets the faulty node's subscription overtake what the node reads from Redis.
func (s *scenario) holdReplies() {
	node := s.faulty

	s.awaitUpdates()
	s.unusable = node

	s.log("holding the replies to node %d", node)
	s.network.set(outage{selects: func(r route) bool { return r.node == node && !r.subscription }, holdReplies: true})
}

// delayRecovery lets a node miss denials. Then it hears new updates before it has been able to read the grants again.
func (s *scenario) delayRecovery() {
	selects := s.subscriptions()

	s.network.set(outage{selects: selects, drop: true})
	s.mix()
	s.holdReplies()

	// Nothing promises that a node subscribes without a reply on its other connections, so this wait may be in vain.
	await.Within(1500*time.Millisecond, func() bool { return s.network.has(selects) })

	s.mix()

	for _, r := range latest(s.resources, 2*activeResources) {
		if s.random.IntN(3) > 0 {
			s.change(r, 0)
		}
	}

	s.awaitUpdates()
}

// slowDown stops pages from reading until the returned function is called.
func (s *scenario) slowDown(pages []*page) (resume func()) {
	reading := make(chan struct{})

	s.locked(func() {
		for _, p := range pages {
			s.log("%s stops reading", p)
			p.reading = reading
		}
	})

	return func() { close(reading) }
}

// floodSlowReaders sends more than a connection may queue, and takes further steps while those pages are behind.
func (s *scenario) floodSlowReaders() {
	slow := slices.Clone(latest(s.visitors, activeVisitors-1))
	for _, user := range latest(s.users, activeUsers-1) {
		slow = append(slow, s.pagesOf(user)...)
	}

	resume := s.slowDown(slow)
	defer resume()

	flooded := latest(s.resources, 3)
	order := s.random.Perm(len(flooded))

	for range 18 {
		s.publish(flooded[order[0]], 0, largeMessage)
		s.extend(flooded[order[1]], largeMessage)
		s.change(flooded[order[2]], largeMessage)
	}

	s.awaitUpdates()
	s.mix()
	s.mix()
	s.awaitUpdates()
}

// floodWidePages makes slow pages fall behind on all the resources that they may watch. Those updates together exceed
// what a connection may queue, and a notification must not wait for them.
func (s *scenario) floodWidePages() {
	const user = "dashboard"

	witness := s.open(user, "ws", s.faulty)

	var slow []*page
	for _, transport := range transports {
		slow = append(slow, s.open(user, transport, s.faulty))
	}

	var charts []resource
	for i := range maxWatches {
		r := resource{About: fmt.Sprint("chart:", i)}
		charts = append(charts, r)
		s.grant(r, false, 0, user)
	}

	watchAll := func() {
		for _, p := range slow {
			for _, r := range charts {
				p.watch(r)
			}
		}
	}

	s.locked(watchAll)
	s.settle(false)

	resume := s.slowDown(slow)

	s.locked(func() {
		for _, p := range slow {
			p.updates = 0
		}
	})

	for _, r := range slices.Repeat(charts, 2) {
		s.publish(r, 0, largeMessage)
	}

	s.awaitUpdates()
	id := s.notify(user)

	s.await(func() []string {
		if witness.notifications[id] {
			return nil
		}

		return []string{"slow readers hold up the notification of another page"}
	})

	resume()
	s.settle(false)

	s.locked(func() {
		// The kernel's buffers hold about 15 of these updates.
		for _, p := range slow {
			if p.transport != "poll" && p.node == witness.node && p.updatesBeforeAlert >= 40 {
				s.violate("%s got %d large updates before its notification", p, p.updatesBeforeAlert)
			}
		}
	})

	// The answers to new watches are too large for a queue as well.
	s.locked(func() {
		for _, p := range slow {
			clear(p.watches)
			p.reload(s.random.IntN(nodeCount))
		}

		watchAll()
	})
}

// killNode kills a node in the midst of other steps, and replaces it.
func (s *scenario) killNode(victim int, ghost *page) {
	s.awaitUpdates()
	s.unusable = victim
	s.mix()

	gateway := s.node(victim)

	// The ghost's connection stays open until the kill, but it does not watch on the next one.
	s.locked(func() {
		s.killed[gateway] = true
		clear(ghost.watches)
	})

	s.log("killing node %d", victim)
	gateway.Kill()

	s.mix()
	s.startNode(victim)
}

// startLobby starts a resource whose viewers stay for the whole scenario, also through a reload. It returns the page of
// one more viewer, who is on the node that will be killed.
func (s *scenario) startLobby(victim int) (ghost *page) {
	lobby := resource{About: "lobby"}
	s.grant(lobby, true, 0, "ana", "bo", "cy", "dan", "ghost")
	s.grant(lobby, false, 0, "lurker")

	left, right := (victim+1)%nodeCount, (victim+2)%nodeCount
	ghost = s.open("ghost", "ws", victim)
	reloading := s.open("cy", "ws", left)
	secondTab := s.open("ana", "events", right)

	pages := []*page{
		ghost, reloading, secondTab,
		s.open("ana", "ws", left), s.open("bo", "events", right), s.open("dan", "poll", left), s.open("lurker", "ws", right),
	}

	for _, p := range pages {
		s.watch(p, lobby)
	}

	s.await(func() []string { return s.wrongViewers(pages) })

	s.locked(func() {
		secondTab.unwatch(lobby)

		for _, user := range []string{"ana", "bo"} {
			s.steadyViewers[accessKey{user, lobby}] = true
		}
	})

	began := time.Now()
	s.reload(reloading, right)
	s.await(func() []string { return s.unmet(reloading, false) })

	// On a busy machine, a reload can take so long that the user has left.
	s.locked(func() { s.steadyViewers[accessKey{"cy", lobby}] = time.Since(began) < time.Second })

	return ghost
}

// startShortGrants starts pages whose grant expires, and pages that renew it in time.
func (s *scenario) startShortGrants() {
	const ttl = 4

	r := resource{About: "report"}
	began := time.Now()
	s.grant(r, true, ttl, "expires", "renews")

	s.locked(func() {
		s.accessOf("expires", r).expiring = true
		s.accessOf("renews", r).expiring = true
	})

	for node, transport := range transports {
		s.watch(s.open("expires", transport, node), r)
		s.watch(s.open("renews", transport, node), r)
	}

	awaitAnswers := func() {
		s.await(func() (list []string) {
			for _, p := range s.pagesOf("renews") {
				if w := p.watches[r]; !w.answered && !w.denied {
					list = append(list, fmt.Sprintf("%s has no answer to its watch of %s", p, r))
				}
			}

			return list
		})
	}

	awaitAnswers()
	s.grant(r, true, 0, "renews")

	for _, p := range s.pagesOf("renews") {
		s.watch(p, r)
	}

	awaitAnswers()

	// On a busy machine, the renewal can come too late. Then the pages may have been denied, and are closed.
	inTime := time.Since(began) < (ttl-1)*time.Second

	s.locked(func() {
		s.accessOf("renews", r).expiring = !inTime

		for _, p := range s.pagesOf("renews") {
			if !inTime {
				p.unwatch(r)
			}
		}
	})
}
