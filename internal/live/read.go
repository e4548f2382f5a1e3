package live

import (
	"context"
	"strconv"
	"strings"
	"time"

	"herald/internal/redis/redisx"
)

var readScript = lua.Script("live_read", "read.lua")

// MaxReadUsers is how many users one Read may ask about.
const MaxReadUsers = 500

// Snapshot is a resource at one moment.
type Snapshot struct {
	Epoch   int64
	Seq     int64         // of the newest entry; 0 if there is none
	List    []Message     // all entries, or only the entries that follow the seq that the caller has
	Grants  []Grant       // one for each user who was asked about
	Viewers *Viewers      // nil if none of those users is a viewer
	Term    Term          // in which the viewers' leases were written
	Life    time.Duration // until the update's ttl ends; 0 if it has none
}

// Grant is what a user may do with a resource.
type Grant struct {
	Left    time.Duration // until the grant ends; 0 if the user has none
	Viewer  bool
	RetryIn time.Duration // while new grants are refused
}

// Viewers are the users who are viewing a resource.
type Viewers struct {
	Count int      `json:"count"`
	Users []string `json:"users"` // the first 100

	// Stable is how long the first of them stays listed if no node renews their lease.
	Stable time.Duration `json:"-"`
}

// Get returns a resource's list and its viewers.
func (s *Store) Get(ctx context.Context, tag string) (Snapshot, error) {
	return s.read(ctx, tag, nil, 0, "get")
}

// Read subscribes this node to a resource, and then returns its list and some users' grants. Each of these users who is a
// viewer gets a new lease. The entries up to have are left out if the list has all that follow it.
func (s *Store) Read(ctx context.Context, tag string, userIDs []string, have int64) (Snapshot, error) {
	err := s.o.Bus.FollowResource(ctx, tag)
	if err != nil {
		return Snapshot{}, err
	}

	public := s.o.Public.Has(ThingOf(tag))

	var mode string
	if public {
		mode = "public"
	}

	snapshot, err := s.read(ctx, tag, userIDs, have, mode)
	if err != nil {
		return Snapshot{}, err
	}

	var denied []string
	var grants []*Grant

	for i := range snapshot.Grants {
		if grant := &snapshot.Grants[i]; grant.Left == 0 && public {
			*grant = PublicGrant
		} else if grant.Left == 0 {
			denied = append(denied, userIDs[i])
			grants = append(grants, grant)
		}
	}

	if len(denied) > 0 {
		// Ignore an error, because the users are denied either way.
		waits, _, _ := s.askUsers(ctx, denied, "check", redisx.Escape(ThingOf(tag).Workspace))
		for i, wait := range waits {
			grants[i].RetryIn = max(grants[i].RetryIn, wait)
		}
	}

	return snapshot, nil
}

func (s *Store) read(ctx context.Context, tag string, userIDs []string, have int64, mode string) (Snapshot, error) {
	term := s.recentTerm(ctx)

	length := shortLease
	if term.Long {
		length = longLease
	}

	call := s.call(tag, userIDs, have, mode, length.Milliseconds(), term.Death)

	reply, err := s.run(ctx, readScript, call).Slice()
	if err != nil {
		return Snapshot{}, redisx.Unavailable("read a live resource", err)
	}

	numbers := listOf[int64](reply[0])
	now := numbers[0]
	until := func(ms int64) time.Duration { return time.Duration(max(ms-now, 0)) * time.Millisecond }

	snapshot := Snapshot{Epoch: numbers[1], Seq: numbers[2], Term: term}
	snapshot.Life = time.Duration(numbers[5]) * time.Millisecond

	s.ledger.replace(numbers[6:])
	s.mark(ctx, s.appendMark(nil, ThingOf(tag), numbers[6:]))

	for _, entry := range listOf[string](reply[1]) {
		message, _ := ParseMessage(entry) // update.lua has written it
		snapshot.List = append(snapshot.List, message)
	}

	for _, score := range listOf[int64](reply[2]) {
		snapshot.Grants = append(snapshot.Grants, Grant{Left: until(score / 2), Viewer: score%2 == 1, RetryIn: until(-score)})
	}

	if count := numbers[3]; count >= 0 {
		snapshot.Viewers = &Viewers{Count: int(count), Users: listOf[string](reply[3]), Stable: until(numbers[4])}
	}

	return snapshot, nil
}

func listOf[T any](reply any) []T {
	items, _ := reply.([]any)

	list := make([]T, len(items))
	for i, item := range items {
		list[i], _ = item.(T)
	}

	return list
}

// The kinds of Message.
const (
	Updated        = "u"
	Appended       = "l"
	Expiring       = "e" // follows an update whose ttl ends soon
	AccessChanged  = "a"
	ViewersChanged = "v"
)

// Message is what the scripts announce on a resource's channel, as "<kind> <epoch> <seq> <prev> <text>".
type Message struct {
	Kind  string
	Epoch int64
	Seq   int64
	Prev  int64  // the seq before an update, or the epoch before a change of access
	Text  string // the JSON of a message or of an append's array, a ttl in ms, or the users whose access has changed, one on each line
}

// Continues reports whether an entry extends a list that has earlier entries.
func (m Message) Continues() bool { return m.Kind == Appended && m.Prev != 0 }

// ParseMessage parses a message from a resource's channel. The result shares the payload's memory.
func ParseMessage(payload string) (m Message, ok bool) {
	m.Kind, payload, ok = strings.Cut(payload, " ")

	for _, number := range []*int64{&m.Epoch, &m.Seq, &m.Prev} {
		var field string
		field, payload, _ = strings.Cut(payload, " ")

		var err error
		*number, err = strconv.ParseInt(field, 10, 64)
		ok = ok && err == nil
	}

	m.Text = payload

	return m, ok
}
