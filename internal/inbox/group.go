package inbox

import (
	"context"
	"regexp"
	"slices"
	"strings"
	"time"

	"herald/internal/notify"
	"herald/internal/redis/redisx"
)

// Limit: A group no longer stores the message of an event that it has forgotten. If all other events are recalled, the
// item stays without a message. A recall reaches such an event only if it was among the group's first 1,000, or is a
// broadcast's copy.

// sortGroup continues the sorts of Keys.Changes. Release 0.2.0 reads that zset only by sort, so it ignores
// these members (internal/publishing/broker/group.lua), and it erases them with the rest.
const sortGroup = 12

// Releases up to 0.3.0 ignore and erase these sorts likewise.
const (
	sortEarlier   = 20
	sortRelabeled = 21
	sortRemover   = 22
)

// sortPlans holds the plans of a group's fallbacks (plans.lua).
const sortPlans = 24

// recallable is how many of the events before its newest one a group always holds.
const recallable = 5

// groupMark begins the CollapseName of a group (notify.Draft.Replaces), and no other.
const groupMark = `\u001f`

// Newest is the newest item of a group.
type Newest struct {
	Notification
	ID         notify.ID // 0: it is gone, or a later fallback of the group has taken over
	FirstAcked bool      // a device has acknowledged the event that planned the fallback
}

// Group is a group's item with the events that it holds.
type Group struct {
	Newest
	Plans     Plans
	Events    []*GroupEvent // oldest first; none if the item only counts forgotten ones
	Forgotten int           // how many further events it counts

	forgottenKinds []string // see headerOf in earlier.lua
	runs           []eventRun
	members        []string // of the sorts GROUP and PLANS
}

// Owes reports whether an event's fallback may still need a message on a channel.
func (g *Group) Owes(e *GroupEvent, channel string) bool {
	unsent := e.ID > g.Plans.sent[channel].item // release 0.7.0 records only this
	if !e.Noted {
		return unsent
	}

	state := e.channels[channel]

	return state.pending && (unsent || state.passed)
}

// PlannedBy reports whether a planner's entry stands for the event.
func (e *GroupEvent) PlannedBy(planner notify.ID) bool {
	return e.Planner == planner || (!e.Noted && e.ID >= planner)
}

// Event returns the event with a ReceiptID or else an ID, or nil.
func (g *Group) Event(id notify.ID) *GroupEvent {
	for _, e := range slices.Backward(g.Events) {
		if e.ReceiptID == id || e.ID == id {
			return e
		}
	}

	return nil
}

// newestOfKind reports whether the group holds no later event of an event's kind.
func (g *Group) newestOfKind(e *GroupEvent) bool {
	return !slices.ContainsFunc(g.Events, func(other *GroupEvent) bool { return other.ID > e.ID && other.Kind == e.Kind })
}

// Resendable returns the notification that a resend of the ID would send. Of a group's events, only the newest of each
// kind can be resent, and its message also covers the earlier ones.
func (g *Group) Resendable(id notify.ID) (_ Notification, found bool) {
	if g.ID == id {
		return g.Notification, true
	}

	event := g.Event(id)
	if event == nil || event.Gone || event.ReceiptID != id || !g.newestOfKind(event) {
		return Notification{}, false
	}

	return event.Notification, true
}

// These methods fail with redisx.ErrUnavailable. A group that they do not find has the ID 0.

// Group returns a group, given the id of its item, of an event that it holds, or its origin. It takes a notification
// without a group for one of a single event.
func (b *Boxes) Group(ctx context.Context, userID string, id notify.ID) (*Group, error) {
	return b.readGroup(ctx, &operation{b: b, userID: userID, id: id})
}

func (b *Boxes) readGroup(ctx context.Context, op *operation) (*Group, error) {
	reply, err := b.view(ctx, b.scripts.events, op)
	if err != nil {
		return &Group{}, redisx.Unavailable("read a group's events", err)
	}

	return ParseGroup(reply, op.id), nil
}

// FollowGroup returns a group, given an event that has planned a fallback. From then on, the next event like it plans
// a fallback of its own.
func (b *Boxes) FollowGroup(ctx context.Context, userID string, planner notify.ID) (*Group, error) {
	reply, err := b.view(ctx, b.scripts.follow, &operation{b: b, userID: userID, id: planner})
	if err != nil {
		return &Group{}, redisx.Unavailable("follow a group", err)
	}

	g := ParseGroup(reply, planner)
	if !slices.Contains(g.Plans.Planners, planner) {
		return &Group{}, nil
	}

	return g, nil
}

// ParseGroup reads the reply of groupview.lua. asked is the event that Newest.FirstAcked is about.
func ParseGroup(reply []string, asked notify.ID) *Group {
	if len(reply) == 0 {
		return &Group{}
	}

	members := strings.Split(reply[0], "\n")
	at := parsePositions(reply[1])
	count := int(idIn(reply[2]))
	earlier, item := reply[3:3+count], reply[3+count:]

	g := &Group{members: members}
	g.Notification = Notification{JSON: item[0], Read: item[1] == "1", Archived: item[2] == "1", Seen: item[3] == "1"}
	g.TTL = time.Duration(idIn(item[4])) * time.Millisecond
	g.ID, _, _ = notify.ParseStored(g.JSON)
	g.Plans = parsePlans(members)
	g.runs = parseRuns(members)

	last, details := idIn(item[5]), item[6:]
	g.addDetails(g.ID, last, details)

	devicesOf := func(id notify.ID) []Holder {
		var n Notification
		n.addDetails(id, last, details)
		return n.Devices
	}
	g.FirstAcked = len(Notification{Devices: devicesOf(asked)}.Acknowledged()) > 0

	matches := eventPattern.FindAllStringSubmatch(g.readHistory(members), -1)
	for i, match := range matches {
		e := parseEvent(match)
		e.Recent = i >= len(matches)-1-recallable

		if i < len(earlier) {
			e.setEarlier(earlier[i], &g.Newest, at)
		} else {
			e.Notification, e.ReceiptID = g.Notification, g.ID
			e.setFrame(g.JSON)
		}

		if e.ID != g.ID { // the item's acks are those of a later event, even if that was recalled
			e.Devices = devicesOf(e.ID)
			e.Read = g.Read // whatever the read position says, because a mark is for the whole item
			e.Seen = g.Seen || e.ID <= max(at.read, at.seen)
		}
		g.Events = append(g.Events, &e)
	}

	var whole GroupEvent
	whole.setFrame(g.JSON)
	g.Forgotten = max(0, whole.tally.Count-len(g.Events))

	return g
}

var headerPattern = regexp.MustCompile(`^h\d+ (\S+) \d+`)

// readHistory takes the forgotten kinds from the member 'h', and returns that member. Without one the group
// holds only the event that its item shows.
func (g *Group) readHistory(members []string) string {
	i := slices.IndexFunc(members, func(member string) bool { return strings.HasPrefix(member, "h") })
	if i < 0 {
		return "-" + idText(g.ID)
	}

	if header := headerPattern.FindStringSubmatch(members[i]); header != nil {
		g.forgottenKinds = strings.Split(header[1], "/")
	}

	return members[i]
}
