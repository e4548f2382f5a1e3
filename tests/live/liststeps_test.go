package live

import "time"

// This file has the steps for lists that reach a limit: their size or their ttl.

var (
	longLog       = resource{About: "lot:log"} // it is always full, so most appends trim it
	shortList     = resource{About: "lot:short"}
	prolongedList = resource{About: "lot:prolonged"}
)

const (
	logUser    = "subscriber"
	logMessage = 40_000 // bytes of padding
)

// startLongLog fills longLog, while a user and a visitor watch it on each transport.
func (s *scenario) startLongLog() {
	s.grant(longLog, false, 0, logUser)

	for node, transport := range transports {
		s.logReaders = append(s.logReaders, s.open(logUser, transport, node), s.open(visitor, transport, (node+1)%nodeCount))
	}

	for _, p := range s.logReaders {
		s.watch(p, longLog)
	}

	s.change(longLog, 0)
	s.awaitUpdates()
	s.fillLongLog()
}

// fillLongLog appends more than a list keeps.
func (s *scenario) fillLongLog() {
	for range maxListBytes/logMessage + 1 {
		s.extend(longLog, logMessage)
	}
}

// advanceLongLog appends to longLog while one of its pages moves to another node, or starts over.
func (s *scenario) advanceLongLog() {
	p := pick(s, s.logReaders)
	s.extend(longLog, s.random.IntN(logMessage/2))

	if s.random.IntN(8) == 0 {
		s.log("a page forgets %s", longLog)
		s.locked(func() { p.unwatch(longLog) })
		s.watch(p, longLog)
	} else {
		s.reload(p, s.random.IntN(nodeCount))
	}

	s.extend(longLog, 0)
}

// outrunLogReaders trims what slow pages still lack. They must start over instead of skipping it.
func (s *scenario) outrunLogReaders() {
	resume := s.slowDown(s.logReaders)

	s.fillLongLog()
	s.fillLongLog()
	s.awaitUpdates()

	resume()

	for range 3 {
		s.extend(longLog, logMessage)
	}
}

// startShortLists starts a list that its last append's ttl ends as a whole, and a list that its last append's ttl prolongs
// as a whole.
func (s *scenario) startShortLists() {
	const ttl = 3

	began := time.Now()
	s.post(s.newNode(), &update{resource: prolongedList, appended: 1, ttl: ttl})
	s.post(s.newNode(), &update{resource: shortList, appended: 1})
	s.awaitUpdates()

	s.post(s.newNode(), &update{resource: prolongedList, appended: 1, ttl: 3600})
	s.post(s.newNode(), &update{resource: shortList, appended: 1, ttl: ttl})
	s.awaitUpdates()

	// On a busy machine, the second append can come too late.
	s.prolonged = time.Since(began) < (ttl-1)*time.Second

	s.locked(func() {
		s.expiring[shortList] = true
		s.epochs[shortList]++
	})

	for node, transport := range transports {
		p := s.open(visitor, transport, node)
		s.watch(p, shortList)

		if s.prolonged {
			s.watch(p, prolongedList)
		}
	}
}

// reviveLists appends to the list that has expired, which must start anew. A new page reads the list that was prolonged.
func (s *scenario) reviveLists() {
	s.locked(func() { clear(s.expiring) })
	s.extend(shortList, 0)

	if s.prolonged {
		s.watch(s.open(visitor, "ws", s.faulty), prolongedList)
	}
}
