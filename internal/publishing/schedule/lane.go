package schedule

// lane says which of a shard's due zsets has an entry's id.
//
// New entries go into the original lane. Releases up to 0.12.0 put those with fields that 0.2.0 lacked into the newer
// one. Workers claim both lanes together, under one lease, which keeps a user's entries in order.
type lane uint8

const (
	original lane = iota
	newer
	lanes // how many there are
)
