package broadcast

// A broadcast's record and pages are in the common slot while it has work to do. On a Redis Cluster they then move to
// a slot of their own (spread.go). A record in the common slot is always the valid one. An edit or a recall brings the
// record back, but leaves the pages where they are.

// place is where a broadcast's record and pages can be. Its value is the key of the record.
type place string

// record: hash; one broadcast (record.go). Lives an hour longer than the retention after it is finished.
func (p place) record() string { return string(p) }

// pages: zset; who has a copy, for edits and recalls. A member is up to pageSize sorted user ids with
// '\n' between them, and all scores are 0. Lives as the record.
func (p place) pages() string { return string(p) + ":pages" }

// moving: string; the token of a copy to this place (move.go). Lives for movingLife after each step.
func (p place) moving() string { return string(p) + ":moving" }

// keys returns the KEYS of the scripts that move a broadcast. The last one is like absentKey.
func (p place) keys() []string {
	return []string{p.record(), p.pages(), p.moving(), string(p) + ":absent"}
}

// common returns a broadcast's place in the slot of all jobs.
func (b *Broadcasts) common(id string) place { return place(b.jobKey(id)) }

// own returns a broadcast's place in a slot that follows from the random end of its id.
func (b *Broadcasts) own(id string) place {
	const tagLength = 4

	return place(ownFamily.Key(b.o.Keys, id[max(0, len(id)-tagLength):], id))
}

// places returns where to look for a broadcast, one after the other. A move copies before it deletes, so this order
// also finds one that is moving in either direction.
func (b *Broadcasts) places() []func(id string) place {
	if b.broker.Single() {
		return []func(string) place{b.common}
	}

	return []func(string) place{b.common, b.own, b.common}
}
