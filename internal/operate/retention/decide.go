package retention

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"herald/internal/base/duration"
	"herald/internal/redis/janitor"
)

// Limit: The retention "auto" counts all data in Redis, including other programs' data. If that stays above 85% of
// maxmemory for ten minutes, old history is deleted to make room. Give Herald its own Redis, or set a fixed retention.

const (
	// Grace is how long nodes must run with a lower HERALD_LOG_RETENTION or HERALD_LOG_LENGTH before the lower setting
	// deletes any history.
	Grace = 24 * time.Hour
	// shortageDelay is how long the data may stay above janitor.TrimPercent before "auto" deletes history.
	shortageDelay = 10 * time.Minute
)

// Thresholds for a Redis primary's data, in percent of maxmemory. The threshold at which "auto" starts to delete is
// janitor.TrimPercent.
const (
	targetPercent  = 80  // "auto" deletes until the data is below this
	usablePercent  = 95  // on a full primary, deleting is worthwhile if it gets the data down to this
	loweredPercent = 125 // writes cannot push the data above this, so more means that maxmemory was lowered
)

// Facts is the whole input of Decide.
type Facts struct {
	Now   time.Time
	Kept  Policy // the policy that the deployment has stored, with defaults filled in
	Nodes []Node // the running nodes; at least one
	// Waited is how long the nodes have run since their settings last changed.
	Waited time.Duration
	// Confirmed means that the operator has asked to delete now (gateway trim --yes).
	Confirmed bool

	// The remaining fields are about one Redis primary. If they are zero, only the settings decide.
	Memory    Memory
	ShortFor  time.Duration // how long the primary's data has been above janitor.TrimPercent
	Evictable EvictableHistory
}

// Node is a running gateway, with the settings that it was given or has inherited.
type Node struct {
	Name   string
	Policy Policy
}

// Memory describes the memory of a Redis primary.
type Memory struct {
	Used    int64 // in bytes; 0 if the server does not report it
	Data    int64 // Used without clients' buffers and, above targetPercent, without large email attachments
	Limit   int64 // maxmemory; 0 if there is none, or the server hides it
	Rejects bool  // the server rejects writes with an OOM error
	Evicts  bool  // the server evicts keys instead of rejecting writes
	LowDisk bool  // the gateway has made the server reject writes, because the disk is nearly full
}

// EvictableHistory describes the history on a Redis primary that "auto" may delete. Measuring it takes a scan, so
// Decide is first called without it, and assumes that there is plenty. Before anything is deleted, Decide is called
// again with the measured values.
type EvictableHistory struct {
	Measured bool
	Bytes    int64 // counting may stop once there is enough to make room

	// These fields are set only if the server hides its memory limit.
	DayEnd    time.Time // the end of the oldest day that has notifications
	DayCount  int64     // the number of notifications on that day
	Allowance int64     // how many notifications may still be deleted today
}

// Action says what happens to notification history.
type Action int

// The actions.
const (
	Keep   Action = iota
	Hide          // some node shows less history than is stored
	Delete        // delete what exceeds Decision.Stored, or is older than Decision.UpTo
)

// Decision is the result of Decide.
type Decision struct {
	Action Action
	Stored Policy // the policy that the deployment follows from now on

	// UpTo and Target are set only if "auto" deletes. It deletes the oldest history first, never beyond UpTo, until the
	// data is below Target bytes.
	UpTo   time.Time
	Target int64

	Reason string        // "" if there is nothing to report; constant while the situation lasts
	Advice string        // optional
	In     time.Duration // the time until something is deleted; 0 if nothing is planned
	// NeedsMemory means that only more memory, or gateway trim, can end the situation.
	NeedsMemory bool
}

// Text returns the reason, followed by the time that is left.
func (v Decision) Text() string {
	if v.In <= 0 {
		return v.Reason
	}

	unit := min(time.Hour, max(time.Minute, duration.LargestUnit(v.In)))
	left := strings.Replace(duration.Spell(max(unit, v.In.Round(unit))), "1 day", "24 hours", 1)
	if v.NeedsMemory {
		// Say "within", because the deletion may come sooner: a command-line tool cannot tell how long memory has
		// already been short.
		return v.Reason + " within " + left
	}

	return v.Reason + " in " + left
}

// Decide says what happens to notification history, and why. No other code lowers a deployment's limits, or deletes a
// notification before those limits require it. TestDecide is its specification.
func Decide(f Facts) Decision {
	settings := f.bySettings()
	if settings.Action == Delete {
		return settings
	}

	memory := f.byMemory(settings.Stored)
	if memory.Action == Delete || settings.Reason == "" {
		return memory
	}
	if memory.Reason == "" {
		return settings
	}

	memory.Action = settings.Action
	memory.Reason = settings.Text() + "; also, " + memory.Reason

	return memory
}

// wanted returns the longest retention and the greatest length that any node asks for. If one node asks for "auto" and
// another for an equally long fixed retention, the fixed one wins.
func (f Facts) wanted() (p Policy) {
	for _, node := range f.Nodes {
		p = p.AtLeast(node.Policy)
	}

	return p
}

func (f Facts) bySettings() Decision {
	wanted := f.wanted()
	stored := wanted.AtLeast(f.Kept)
	if wanted.Duration == stored.Duration {
		stored.Auto = wanted.Auto
	}

	if stored == wanted {
		return f.byDisagreement(stored)
	}

	loss := describeLoss(stored, wanted)
	switch {
	case f.Confirmed:
		return Decision{Action: Delete, Stored: wanted, Reason: "the nodes have a lower setting, which deletes " + loss}
	case f.Waited >= Grace:
		return Decision{Action: Delete, Stored: wanted, Reason: "the nodes have had a lower setting for 24 hours, which deletes " + loss}
	case f.Memory.isFull():
		return Decision{Action: Delete, Stored: wanted, Reason: "Redis is out of memory, so the nodes' lower setting deletes " + loss + " at once"}
	}

	v := Decision{
		Action: Keep,
		Stored: stored,
		In:     Grace - f.Waited,
		Reason: "the nodes have a lower setting, which will delete " + loss,
		Advice: "to keep them, restart with " + describeSettings(stored, wanted) + "; to delete them now, run gateway trim --yes with the gateway's settings",
	}
	if wanted.Duration < stored.Duration {
		v.Action = Hide
		v.Reason = "the nodes have a lower setting, which hides old notifications and will delete " + loss
	}

	return v
}

// byDisagreement checks whether some node has a shorter retention than the stored one. If so, it returns Hide, with a
// reason that names that node and a node that has the stored retention. Otherwise it returns Keep.
func (f Facts) byDisagreement(stored Policy) Decision {
	short := slices.IndexFunc(f.Nodes, func(n Node) bool { return n.Policy.Duration < stored.Duration })
	if short < 0 {
		return Decision{Action: Keep, Stored: stored}
	}

	long := slices.IndexFunc(f.Nodes, func(n Node) bool { return n.Policy.Duration == stored.Duration })

	return Decision{
		Action: Hide,
		Stored: stored,
		Reason: fmt.Sprintf("the node on %s hides notifications older than %s; none are deleted while the node on %s keeps %s",
			f.Nodes[short].Name, duration.Spell(f.Nodes[short].Policy.Duration), f.Nodes[long].Name, duration.Spell(stored.Duration)),
		Advice: "give all nodes the same HERALD_LOG_RETENTION",
	}
}

// floor returns how much history "auto" must always keep. That is a week, or more if some node has a longer fixed
// retention.
func (f Facts) floor() time.Duration {
	floor := janitor.MinKept
	for _, node := range f.Nodes {
		if !node.Policy.Auto {
			floor = max(floor, node.Policy.Duration)
		}
	}

	return floor
}

// deletableUpTo returns the time of the newest history that "auto" may delete.
func (f Facts) deletableUpTo() time.Time { return f.Now.Add(-f.floor()) }

func (f Facts) byMemory(stored Policy) Decision {
	m := f.Memory
	keep := Decision{Action: Keep, Stored: stored}
	blocked := func(cause string) Decision {
		return Decision{Action: Keep, Stored: stored, Reason: "Redis is short of memory, but auto deletes nothing: " + cause, NeedsMemory: true}
	}

	isAuto := stored.Auto && f.wanted().Auto
	isShort := m.above(m.Data, janitor.TrimPercent) || m.isFull()
	if !isAuto || !isShort || m.LowDisk || m.Evicts {
		return keep
	}
	if f.Evictable.Measured && f.Evictable.Bytes == 0 {
		return blocked("it never deletes the last " + duration.Spell(f.floor()))
	}

	v := Decision{Action: Delete, Stored: stored, UpTo: f.deletableUpTo(), Target: m.Limit / 100 * targetPercent}
	v.Reason = "Redis is short of memory, so HERALD_LOG_RETENTION=auto deletes the oldest history"

	// The server reports no memory limit, so there is no way to calculate how much to delete. Delete only the oldest
	// day of history.
	if m.Limit == 0 {
		if f.Evictable.Measured {
			v.UpTo = f.Evictable.DayEnd
		}
		if f.Evictable.DayCount > f.Evictable.Allowance && !f.Confirmed {
			return blocked("the server hides its limit, and a tenth of the history has been deleted today")
		}

		return v
	}

	rest := m.Data - f.Evictable.Bytes
	makesRoom := !f.Evictable.Measured || !m.above(rest, janitor.TrimPercent) || (m.isFull() && !m.above(rest, usablePercent))

	switch {
	case f.Confirmed:
		return v
	case m.above(m.Data, loweredPercent):
		return blocked("the data exceeds maxmemory by more than a quarter, so that limit was lowered, perhaps by mistake")
	case !makesRoom:
		return blocked("what is older than " + duration.Spell(f.floor()) + " is too little to make room")
	case f.ShortFor < shortageDelay && !m.isFull():
		keep.Reason = fmt.Sprintf("data takes over %d%% of maxmemory, so HERALD_LOG_RETENTION=auto will delete the oldest history", janitor.TrimPercent)
		keep.In = shortageDelay - f.ShortFor
		keep.NeedsMemory = true

		return keep
	}

	return v
}

func (m Memory) above(bytes, percent int64) bool { return m.Limit > 0 && bytes*100 > m.Limit*percent }

// isFull reports whether the primary rejects writes because of its data, and not because of a client's buffer or a full
// disk.
func (m Memory) isFull() bool {
	// If a server hides its limit and rejects writes, its current use must be about that limit.
	limit := cmp.Or(m.Limit, m.Used)

	return m.Rejects && !m.LowDisk && (limit == 0 || m.Data*100 > limit*janitor.TrimPercent)
}

func describeLoss(stored, wanted Policy) string {
	var parts []string
	if wanted.Duration < stored.Duration {
		parts = append(parts, "notifications older than "+duration.Spell(wanted.Duration))
	}
	if wanted.Length < stored.Length {
		parts = append(parts, fmt.Sprintf("all but each user's newest %d notifications", wanted.Length))
	}

	return strings.Join(parts, ", and ")
}

// describeSettings names the environment variables that are lower in wanted than in stored, each with its value from
// stored.
func describeSettings(stored, wanted Policy) string {
	var parts []string
	if wanted.Duration < stored.Duration {
		parts = append(parts, "HERALD_LOG_RETENTION="+stored.setting())
	}
	if wanted.Length < stored.Length {
		parts = append(parts, fmt.Sprint("HERALD_LOG_LENGTH=", stored.Length))
	}

	return strings.Join(parts, " and ")
}
