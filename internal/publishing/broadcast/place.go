package broadcast

// A broadcast is stored as a record, and as pages that list its recipients. While it has work to do, both are in the
// common slot, which all jobs share. On a Redis Cluster, they then move to a slot of their own (see spread.go). If both
// slots have a record, the one in the common slot is valid. An edit or a recall brings the record back to the common
// slot, but leaves the pages where they are.

// place is a location for a broadcast's record and pages. Its value is the key of the record.
type place string

// record returns the key of the hash that describes the broadcast (see record.go). Once the broadcast has finished, it
// expires after the retention plus an hour.
func (p place) record() string { return string(p) }

// pages returns the key of the sorted set that lists who has a copy, for edits and recalls. Each member is up to
// pageSize sorted user IDs, separated by '\n', and all scores are 0. It expires with the record.
func (p place) pages() string { return string(p) + ":pages" }

// moving returns the key that holds the token of a running transfer to this place (see move.go). Each step of the
// transfer renews the key for movingLife.
func (p place) moving() string { return string(p) + ":moving" }

// keys returns the KEYS for the scripts that move a broadcast. The last key never exists. While a Cluster slot is
// migrating between two servers, Redis rejects a script that names both existing and missing keys. So the last key
// keeps the scripts from running during a migration (see absentKey).
func (p place) keys() []string {
	return []string{p.record(), p.pages(), p.moving(), string(p) + ":absent"}
}

// common returns a broadcast's place in the slot that all jobs share.
func (b *Broadcasts) common(id string) place { return place(b.jobKey(id)) }

// own returns a broadcast's place in its own slot, which is derived from the random end of its ID.
func (b *Broadcasts) own(id string) place {
	const tagLength = 4

	return place(ownFamily.Key(b.o.Keys, id[max(0, len(id)-tagLength):], id))
}

// places returns the places in which to look for a broadcast, in order. On a Cluster, the common slot is checked both
// first and last. A move copies before it deletes, so this order also finds a broadcast that is moving in either
// direction.
func (b *Broadcasts) places() []func(id string) place {
	if b.broker.Single() {
		return []func(string) place{b.common}
	}

	return []func(string) place{b.common, b.own, b.common}
}
