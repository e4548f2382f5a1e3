// Package via lists the delivery channels that the program contains, whether or not a node has
// configured them. The list decides which names a fallback's "via" accepts, and supplies the labels of
// the fallback metric and the sentences of "gateway explain". Package delivery defines how a channel sends.
//
// The list is process-wide because requests are parsed without a gateway. It also has the custom channels that a
// gateway's settings declare.
//
// A channel registers its name, its traits and its words. Other packages ask for a trait, and never for a name.
package via

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
)

// Spec describes a channel. Only Name is required.
type Spec struct {
	// Name consists of lower-case letters. It is stored in Redis, so it can never change.
	Name string

	// Personal channels reach the user rather than a program. They wait until quiet hours are over,
	// and an ack from a hidden page does not cancel them.
	Personal bool
	// Queued channels only store a message in a queue of their own, and report their attempts later
	// (fallback.Fallback.Tried). They get the messages of a user that are due together in the order of
	// their ids.
	Queued bool
	// Several is true if a user can have more than one receiver, each with its own record in receipts.
	Several bool

	// StoredAddress channels send to the address in the user's contact, which can bounce and be suppressed.
	StoredAddress bool
	// Scheduled channels follow the user's daily or weekly schedule, and a fallback's digestBy. A user's
	// pause holds their messages, and skips those of other personal channels.
	Scheduled bool
	// FloodLimited channels obey HERALD_FLOOD_LIMIT, each with a count of its own.
	FloodLimited bool
	// Standalone channels can carry a notification that is not in the inbox. A kind that is locked on such a channel
	// is therefore discarded only by name.
	Standalone bool
	// QuietDigest channels collect what becomes due in quiet hours in one message.
	QuietDigest bool
	// Short channels limit the length of a message, so a digest may only count a notification. This trait is set only
	// in the Spec that a configured channel returns.
	Short bool
	// Custom channels are declared by the operator, and delivered by the app.
	Custom bool

	// Words are for the timeline; default: general ones. The pointer keeps Spec comparable.
	Words *Words

	Sent    Report // default label: <name>_sent
	Refused Report // every receiver has refused the message; default label: <name>_refused
}

// Report is how operators see an outcome.
type Report struct {
	Label string // in the history; for Sent also in herald_fallback_total
	Text  string // completes "At 12:00 …" in an explanation
}

// Original names the channels that release 0.2.0 knows. They are the default "via", and a stored
// fallback has a bit for each, in this order. The list must never change.
var Original = []string{WebPush.Name, Webhook.Name}

// registry has the channels. Declare may add one while others read, so the slice is replaced and never changed.
var registry struct {
	adding sync.Mutex
	specs  atomic.Pointer[[]Spec]
}

// Register adds a channel and returns its Spec with the defaults filled in. Call it only to initialize
// a package-level variable. It panics if the name is invalid or taken.
func Register(s Spec) Spec {
	s = s.withDefaults()
	if !Valid(s.Name) || !add(s) {
		panic(fmt.Sprintf("via: the name %q is invalid or taken", s.Name))
	}

	return s
}

func (s Spec) withDefaults() Spec {
	s.Sent = cmp.Or(s.Sent, Report{s.Name + "_sent", "a message was sent via " + s.Name})
	s.Refused = cmp.Or(s.Refused, Report{s.Name + "_refused", "the message via " + s.Name + " was rejected"})
	s.Words = cmp.Or(s.Words, &generalWords)

	return s
}

// add reports false if the name is taken.
func add(s Spec) bool {
	registry.adding.Lock()
	defer registry.adding.Unlock()

	if slices.Contains(Names(), s.Name) {
		return false
	}

	registry.specs.Store(new(append(slices.Clip(All()), s)))

	return true
}

// Of returns the channel of a name. A name that is not registered is taken for a custom channel of other nodes.
func Of(name string) Spec {
	for _, s := range All() {
		if s.Name == name {
			return s
		}
	}

	return custom(name)
}

// Valid reports whether a channel could have this name.
func Valid(name string) bool {
	return name != "" && strings.Trim(name, "abcdefghijklmnopqrstuvwxyz") == ""
}

// All returns the registered channels. The caller must not change the slice.
func All() []Spec {
	if specs := registry.specs.Load(); specs != nil {
		return *specs
	}

	return nil
}

// Names returns the names of the registered channels.
func Names() []string {
	var names []string
	for _, s := range All() {
		names = append(names, s.Name)
	}

	return names
}

// Newer reports whether a 0.2.0 node does not know a channel.
func Newer(name string) bool { return !slices.Contains(Original, name) }
